// Keeps the static programs from loading the host's plug-ins, which were built for other versions of their libraries.
#include <nss.h>
#include <openssl/crypto.h>

namespace {

// /etc/nsswitch.conf may name modules such as mdns or systemd's, and openssl.cnf providers. glibc has these two built
// in.
[[gnu::constructor]] void use_only_built_in_modules() {
    __nss_configure_lookup("hosts", "files dns");
    OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

}  // namespace
