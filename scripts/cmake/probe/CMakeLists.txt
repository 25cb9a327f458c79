# Configures if this machine has all that the presets need, and builds nothing. scripts/setup uses it.
cmake_minimum_required(VERSION 3.25)
project(breakwater_probe LANGUAGES CXX)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/..)
set(BUILD_TESTING ON)
include(dependencies)
