// The entry point of the program `breakwater`. run() is in cli/app.cpp.
#include "node/program.hpp"

int main(int argc, char** argv) { return breakwater::run(argc, argv, breakwater::this_program()); }
