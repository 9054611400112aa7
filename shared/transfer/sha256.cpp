// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/sha256.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

namespace dynakv::transfer {
namespace {

void requireHashing(bool isDone)
{
    if (!isDone)
        qFatal("OpenSSL cannot compute a SHA-256");
}

} // namespace

Sha256::Sha256()
    : m_context(EVP_MD_CTX_new(), &EVP_MD_CTX_free)
{
    requireHashing(m_context && EVP_DigestInit_ex(m_context.get(), EVP_sha256(), nullptr) == 1);
}

void Sha256::add(QByteArrayView bytes)
{
    requireHashing(EVP_DigestUpdate(m_context.get(), bytes.data(),
                                    static_cast<std::size_t>(bytes.size())) == 1);
}

QByteArray Sha256::toHex() const
{
    const Context copy(EVP_MD_CTX_new(), &EVP_MD_CTX_free); // A finished context takes no more.
    QByteArray hash(SHA256_DIGEST_LENGTH, Qt::Uninitialized);
    requireHashing(copy && EVP_MD_CTX_copy_ex(copy.get(), m_context.get()) == 1 &&
                   EVP_DigestFinal_ex(copy.get(), reinterpret_cast<unsigned char *>(hash.data()),
                                      nullptr) == 1);
    return hash.toHex();
}

} // namespace dynakv::transfer
