/* certificate: loads a certificate chain and its private key, and explains what is wrong with them. */
#ifndef NET_CERTIFICATE_H
#define NET_CERTIFICATE_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

#define CERTIFICATE_FILE_SIZE_MAX 65536

struct certificate_info {
    int64_t begins_ms, expires_ms; /* of the server's own certificate, on the wall clock */
    char name[256];                /* its first DNS name, or else its common name; for the log */
    char error[1024];              /* a sentence that names the file and the cure */
};

/* Reads both PEM files, which may be the same file, and installs them in the context. Returns false
 * and sets info->error if a file cannot be read or parsed, if the key does not belong to the
 * certificate, or if the certificate is not valid for a TLS server at wall_ms. With accepts_expired,
 * one that was valid earlier passes. */
bool certificate_load(SSL_CTX *context, const char *chain_path, const char *key_path,
                      int64_t wall_ms, bool accepts_expired, struct certificate_info *info);

#endif
