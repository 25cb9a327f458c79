#include "node/program.hpp"

int main(int argc, char** argv) { return breakwater::run(argc, argv, breakwater::this_program()); }
