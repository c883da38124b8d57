// The node's TLS certificate and key, and the CA of its clients, loaded into OpenSSL. For listeners of any protocol.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "schema/status.h"

struct asn1_string_st;

namespace asio::ssl {
class context;
}

namespace sedge::node {

struct TlsFiles {
    std::string certificate;  // PEM, with its chain
    std::string key;
    std::string client_ca;  // empty: clients are not asked for a certificate

    // Changes when any of the files does, also behind a symbolic link. May block on the disk.
    std::string version() const;
};

// An ASN1_TIME in milliseconds since 1970; 0 for an earlier time.
std::uint64_t unix_ms_of(const asn1_string_st& time);

// Immutable, and safe to use on any thread.
class TlsContext {
  public:
    // Fails with invalid_config and one line that names the option, the file and the cause.
    static Result<std::shared_ptr<const TlsContext>> load(const TlsFiles& files);
    TlsContext(std::shared_ptr<asio::ssl::context> context, TlsFiles files, std::string version)
        : context_(std::move(context)), files_(std::move(files)), version_(std::move(version)) {}

    asio::ssl::context& context() const { return *context_; }
    bool covers_host(std::string_view host) const;
    // By the wall clock, which may be wrong; so it is a reason to warn, not to refuse.
    bool is_out_of_date() const;
    // When the certificate, or the first one of its chain, expires.
    std::uint64_t expires_ms() const;
    // When the last certificate of the clients' CA expires; UINT64_MAX without one.
    std::uint64_t client_ca_expires_ms() const;
    // The time by which certificates expire; later than `wall_ms` if that has fallen back. See certificate_dates.h.
    std::uint64_t judged_ms(std::uint64_t wall_ms) const;
    const TlsFiles& files() const { return files_; }
    // Of the files, before they were read.
    const std::string& version() const { return version_; }

  private:
    const std::shared_ptr<asio::ssl::context> context_;
    const TlsFiles files_;
    const std::string version_;
};

// The context for new connections, which a reload replaces. Any thread.
class CurrentTls {
  public:
    explicit CurrentTls(std::shared_ptr<const TlsContext> context) : context_(std::move(context)) {}

    // Null without TLS.
    std::shared_ptr<const TlsContext> get() const {
        const std::lock_guard lock(mutex_);
        return context_;
    }
    // False if that would turn TLS on or off, which needs a restart.
    bool replace(std::shared_ptr<const TlsContext> context) {
        const std::lock_guard lock(mutex_);
        if (!context_ || !context) return false;
        context_ = std::move(context);
        return true;
    }

  private:
    mutable std::mutex mutex_;
    std::shared_ptr<const TlsContext> context_;
};

}  // namespace sedge::node
