# Writes the source file OUT, in which FUNCTION of HEADER returns the contents of FILES by name.
set(rows)
foreach(file ${FILES})
  get_filename_component(name ${file} NAME)
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" text "${hex}")
  string(APPEND rows "      {\"${name}\", \"${text}\"},\n")
endforeach()
file(WRITE ${OUT} "#include \"${HEADER}\"\n
std::map<std::string_view, std::string_view> breakwater::${FUNCTION}() {\n  return {\n${rows}  };\n}\n")
