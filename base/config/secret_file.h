/* secret_file: warns of files that everybody on this host may read or change, though programs are protected by them.
 * Such files are used all the same: they have worked. Only the cluster's key is refused then (net/link/link_key.c). */
#ifndef BASE_SECRET_FILE_H
#define BASE_SECRET_FILE_H

enum secret_file {
    SECRET_FILE, /* nobody else may know what it holds: a password, a key that signs */
    TRUST_FILE, /* anybody may know it, and nobody else change it: public keys, digests of API keys */
};

/* Logs a warning that names the file and the cure, if there is a reason. path NULL: none was given. */
void secret_file_warn(const char *path, enum secret_file kind);

#endif
