// Judges whether a volume keeps what a program has synced (docs/operate/capacity.md, "Volumes").
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace breakwater {

// Returns the defect of the volume that holds `path`, as words that can follow "is on": "tmpfs, which loses it at a
// reboot". Returns nothing if its file system and mount options show no defect, or if `path` does not exist.
std::optional<std::string> defect_of_volume(const std::filesystem::path& path);

// The same for a volume's file system and its options with commas, as /proc/self/mountinfo gives them.
std::optional<std::string> defect_of_mount(const std::string& type, const std::string& options);

}  // namespace breakwater
