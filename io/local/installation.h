#ifndef IO_LOCAL_INSTALLATION_H_
#define IO_LOCAL_INSTALLATION_H_

#include <string>

namespace cachalot {

// What tools/install/debian/cachalot.service uses.
inline constexpr char kServiceUser[] = "cachalot";
inline constexpr char kServiceConfig[] = "/etc/cachalot/cachalot.toml";
// systemd creates these at the first start.
inline constexpr char kServiceRunDirectory[] = "/run/cachalot/";
inline constexpr char kServiceStateDirectory[] = "/var/lib/cachalot/";

// Whether this machine has that unit.
bool IsServiceInstalled();

// Whether `socket` would be that of the installed service.
bool IsSocketOfService(const std::string& socket);

}  // namespace cachalot

#endif  // IO_LOCAL_INSTALLATION_H_
