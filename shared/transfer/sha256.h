// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <openssl/types.h>

#include <memory>

namespace dynakv::transfer {

/// The SHA-256 of a stream of bytes. Unlike QCryptographicHash, OpenSSL uses the instructions that
/// processors have for it.
class Sha256
{
public:
    Sha256();

    void add(QByteArrayView bytes);
    /// Returns the hash of the bytes so far, in hexadecimal digits.
    [[nodiscard]] QByteArray toHex() const;

private:
    using Context = std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX *)>;

    Context m_context;
};

} // namespace dynakv::transfer
