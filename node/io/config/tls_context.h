// The node's TLS certificate and key, and the CA of its clients, loaded into OpenSSL. For listeners of any protocol.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "schema/status.h"

namespace asio::ssl {
class context;
}

namespace sedge::node {

struct TlsFiles {
    std::string certificate;  // PEM, with its chain
    std::string key;
    std::string client_ca;  // empty: clients are not asked for a certificate
};

// Immutable, and safe to use on any thread.
class TlsContext {
  public:
    // Fails with invalid_config and one line that names the option, the file and the cause.
    static Result<std::shared_ptr<const TlsContext>> load(const TlsFiles& files);
    explicit TlsContext(std::shared_ptr<asio::ssl::context> context) : context_(std::move(context)) {}

    asio::ssl::context& context() const { return *context_; }
    bool covers_host(std::string_view host) const;
    // By the wall clock, which may be wrong; so it is a reason to warn, not to refuse.
    bool is_out_of_date() const;

  private:
    const std::shared_ptr<asio::ssl::context> context_;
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
