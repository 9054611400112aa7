// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/security/authority.h"

#include <QHostAddress>

#include <algorithm>

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace dynakv::security {
namespace {

template <auto Free>
struct Deleter
{
    template <typename T>
    void operator()(T *object) const
    {
        Free(object);
    }
};
template <typename T, auto Free>
using Owned = std::unique_ptr<T, Deleter<Free>>;
using Certificate = Owned<X509, X509_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;

constexpr char kCurve[] = "prime256v1"; // P-256: every system and browser accepts it.
constexpr int kKeyBytes = 32;
constexpr long kDay = 86'400;

/// These calls fail only if memory is exhausted or OpenSSL is broken.
void require(bool isDone)
{
    if (!isDone)
        qFatal("OpenSSL failed to make a key or certificate");
}

/// Returns the key pair for \a bits: they become a private key, a number below the curve's order.
EVP_PKEY *keyFrom(const QByteArray &bits)
{
    const Owned<EC_GROUP, EC_GROUP_free> group(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
    const Owned<BN_CTX, BN_CTX_free> scratch(BN_CTX_new());
    const Owned<BIGNUM, BN_clear_free> number(
        BN_bin2bn(reinterpret_cast<const unsigned char *>(bits.constData()),
                  static_cast<int>(bits.size()), nullptr));
    const Owned<BIGNUM, BN_free> range(BN_dup(EC_GROUP_get0_order(group.get())));
    require(BN_sub_word(range.get(), 1) == 1 &&
            BN_mod(number.get(), number.get(), range.get(), scratch.get()) == 1 &&
            BN_add_word(number.get(), 1) == 1);

    const Owned<EC_POINT, EC_POINT_free> point(EC_POINT_new(group.get()));
    require(EC_POINT_mul(group.get(), point.get(), number.get(), nullptr, nullptr, scratch.get()) ==
            1);
    unsigned char publicKey[1 + 2 * kKeyBytes];
    require(EC_POINT_point2oct(group.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED, publicKey,
                               sizeof(publicKey), scratch.get()) == sizeof(publicKey));

    const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
    require(OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, kCurve, 0) ==
                1 &&
            OSSL_PARAM_BLD_push_BN_pad(builder.get(), OSSL_PKEY_PARAM_PRIV_KEY, number.get(),
                                       kKeyBytes) == 1 &&
            OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, publicKey,
                                             sizeof(publicKey)) == 1);
    const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
    const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
        EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
    EVP_PKEY *key = nullptr;
    require(EVP_PKEY_fromdata_init(context.get()) == 1 &&
            EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_KEYPAIR, parameters.get()) == 1);
    return key;
}

void addExtension(X509 &certificate, X509 &issuer, int id, const QByteArray &value)
{
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, id, value.constData()));
    require(extension && X509_add_ext(&certificate, extension.get(), -1) == 1);
}

Owned<X509_NAME, X509_NAME_free> nameOf(const QByteArray &commonName)
{
    Owned<X509_NAME, X509_NAME_free> name(X509_NAME_new());
    require(
        X509_NAME_add_entry_by_txt(name.get(), "CN", MBSTRING_UTF8,
                                   reinterpret_cast<const unsigned char *>(commonName.constData()),
                                   static_cast<int>(commonName.size()), -1, 0) == 1);
    return name;
}

/// Returns a certificate without extensions, which is not signed yet.
Certificate newCertificate(const QByteArray &subject, const QByteArray &issuer, EVP_PKEY *key,
                           qint64 fromSeconds, qint64 untilSeconds)
{
    constexpr int serialBits = 127; // A serial number has at most 20 bytes and is positive.
    Certificate certificate(X509_new());
    const Owned<BIGNUM, BN_free> serial(BN_new());
    require(X509_set_version(certificate.get(), X509_VERSION_3) == 1 &&
            BN_rand(serial.get(), serialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
            BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate.get())) != nullptr &&
            ASN1_TIME_set(X509_getm_notBefore(certificate.get()), fromSeconds) != nullptr &&
            ASN1_TIME_set(X509_getm_notAfter(certificate.get()), untilSeconds) != nullptr &&
            X509_set_pubkey(certificate.get(), key) == 1 &&
            X509_set_subject_name(certificate.get(), nameOf(subject).get()) == 1 &&
            X509_set_issuer_name(certificate.get(), nameOf(issuer).get()) == 1);
    return certificate;
}

/// Returns what \a write writes to a memory buffer.
template <typename Write>
QByteArray pemFrom(Write write)
{
    const Owned<BIO, BIO_free_all> buffer(BIO_new(BIO_s_mem()));
    require(write(buffer.get()) == 1);
    char *data = nullptr;
    const long size = BIO_get_mem_data(buffer.get(), &data);
    return {data, size};
}

QByteArray pemOf(X509 &certificate)
{
    return pemFrom([&](BIO *buffer) { return PEM_write_bio_X509(buffer, &certificate); });
}

bool isNameByte(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           QByteArrayView("-._").contains(c);
}

QByteArray alternativeNames(const std::vector<QByteArray> &names)
{
    QByteArray list = QByteArray("DNS:") + kNodeName;
    for (const QByteArray &name : names) {
        // Qt takes a number such as 101 for an address too.
        const bool isAddress = (name.contains(':') || name.count('.') == 3) &&
                               !QHostAddress(QString::fromLatin1(name)).isNull();
        if (isAddress && !name.contains('%'))
            list += ",IP:" + name;
        else if (!name.isEmpty() && std::ranges::all_of(name, isNameByte))
            list += ",DNS:" + name;
    }
    return list;
}

} // namespace

void Authority::KeyDeleter::operator()(evp_pkey_st *key) const
{
    EVP_PKEY_free(key);
}

Authority::Authority(const ClusterSecret &secret)
    : m_key(keyFrom(secret.derive("api ca key v1", 48)))
    , m_name("DynaKV cluster " + secret.derive("cluster name v1", 8).toHex())
{
}

Authority::~Authority() = default;

QByteArray Authority::certificate() const
{
    constexpr qint64 from = 1'577'836'800;  // 2020-01-01
    constexpr qint64 until = 2'524'521'600; // 2049-12-31
    const Certificate result = newCertificate(m_name, m_name, m_key.get(), from, until);
    addExtension(*result, *result, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    addExtension(*result, *result, NID_key_usage, "critical,keyCertSign,cRLSign");
    addExtension(*result, *result, NID_subject_key_identifier, "hash");
    require(X509_sign(result.get(), m_key.get(), EVP_sha256()) != 0);
    return pemOf(*result);
}

Identity Authority::issue(const std::vector<QByteArray> &names, qint64 unixSeconds) const
{
    const Key key(EVP_EC_gen(kCurve));
    require(key != nullptr);
    const Certificate result = newCertificate("DynaKV node", m_name, key.get(),
                                              unixSeconds - 2 * kDay, unixSeconds + 90 * kDay);
    const Certificate issuer = newCertificate(m_name, m_name, m_key.get(), 0, 0);
    addExtension(*issuer, *issuer, NID_subject_key_identifier, "hash");
    addExtension(*result, *issuer, NID_basic_constraints, "critical,CA:FALSE");
    addExtension(*result, *issuer, NID_key_usage, "critical,digitalSignature");
    addExtension(*result, *issuer, NID_ext_key_usage, "serverAuth");
    addExtension(*result, *issuer, NID_subject_key_identifier, "hash");
    addExtension(*result, *issuer, NID_authority_key_identifier, "keyid");
    addExtension(*result, *issuer, NID_subject_alt_name, alternativeNames(names));
    require(X509_sign(result.get(), m_key.get(), EVP_sha256()) != 0);
    const QByteArray keyText = pemFrom([&](BIO *buffer) {
        return PEM_write_bio_PrivateKey(buffer, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    });
    return {pemOf(*result), keyText};
}

} // namespace dynakv::security
