# Writes the source file OUT, which defines dashboard_files() with the contents of FILES.
set(rows)
foreach(file ${FILES})
  get_filename_component(name ${file} NAME)
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" text "${hex}")
  string(APPEND rows "      {\"${name}\", \"${text}\"},\n")
endforeach()
file(WRITE ${OUT} "#include \"app/gateway/dashboard/page.hpp\"\n
std::map<std::string_view, std::string_view> breakwater::gateway::dashboard_files() {\n  return {\n${rows}  };\n}\n")
