"""The client side of an encrypted link, for node_link.py: TLS 1.3 with a credential as the pre-shared key, as in
net/link/link_tls.c. The ssl module has no pre-shared keys before Python 3.13, so this calls OpenSSL through ctypes."""
import ctypes
import socket
import typing
from ctypes import c_char_p, c_int, c_uint, c_void_p

SSL_ERROR_WANT_READ, SSL_ERROR_ZERO_RETURN = 2, 6
BUFFER_SIZE = 65536
PskCallback = ctypes.CFUNCTYPE(c_uint, c_void_p, c_char_p, c_void_p, c_uint, c_void_p, c_uint)
SIGNATURES: dict[str, list[typing.Any]] = {  # the result, then the arguments
    "TLS_client_method": [c_void_p], "SSL_CTX_new": [c_void_p, c_void_p], "SSL_CTX_free": [None, c_void_p],
    "SSL_new": [c_void_p, c_void_p], "SSL_free": [None, c_void_p], "SSL_set_ciphersuites": [c_int, c_void_p, c_char_p],
    "SSL_set_psk_client_callback": [None, c_void_p, PskCallback], "SSL_set_bio": [None, c_void_p, c_void_p, c_void_p],
    "SSL_connect": [c_int, c_void_p], "SSL_get_error": [c_int, c_void_p, c_int], "ERR_clear_error": [None],
    "SSL_read": [c_int, c_void_p, c_void_p, c_int], "SSL_write": [c_int, c_void_p, c_char_p, c_int],
    "BIO_s_mem": [c_void_p], "BIO_new": [c_void_p, c_void_p],
    "BIO_read": [c_int, c_void_p, c_void_p, c_int], "BIO_write": [c_int, c_void_p, c_char_p, c_int],
}
openssl = ctypes.CDLL("libssl.so.3")
for function, (result, *arguments) in SIGNATURES.items():
    getattr(openssl, function).restype = result
    getattr(openssl, function).argtypes = arguments


class EncryptedSocket:
    """Wraps a connected socket, and owns it. Raises ConnectionError if the node does not accept the credential."""

    def __init__(self, plain: socket.socket, identity: str, key: bytes) -> None:
        def provide_key(_ssl: int, _hint: bytes, identity_out: int, _identity_max: int, key_out: int, _key_max: int) -> int:
            ctypes.memmove(identity_out, identity.encode() + b"\0", len(identity) + 1)
            ctypes.memmove(key_out, key, len(key))
            return len(key)

        self.plain, self.callback = plain, PskCallback(provide_key)
        self.buffer = ctypes.create_string_buffer(BUFFER_SIZE)
        context = openssl.SSL_CTX_new(openssl.TLS_client_method())
        self.ssl = openssl.SSL_new(context)
        openssl.SSL_CTX_free(context)  # self.ssl keeps a reference
        self.incoming, self.outgoing = (openssl.BIO_new(openssl.BIO_s_mem()) for _ in range(2))
        openssl.SSL_set_bio(self.ssl, self.incoming, self.outgoing)
        openssl.SSL_set_ciphersuites(self.ssl, b"TLS_AES_128_GCM_SHA256")
        openssl.SSL_set_psk_client_callback(self.ssl, self.callback)
        try:
            if self._complete(openssl.SSL_connect) == 0:
                raise ConnectionError("the other side closed the connection during the TLS handshake")
        except OSError:
            self.close()
            raise

    def _complete(self, call: typing.Callable[..., int], *arguments: object) -> int:
        """Repeats an OpenSSL call until it has the input that it needs. Returns its result, or 0 at the end of the stream."""
        while True:
            openssl.ERR_clear_error()
            count = call(self.ssl, *arguments)
            error = openssl.SSL_get_error(self.ssl, count)
            output = ctypes.create_string_buffer(BUFFER_SIZE)
            while (size := openssl.BIO_read(self.outgoing, output, BUFFER_SIZE)) > 0:
                self.plain.sendall(output.raw[:size])
            if count > 0 or error == SSL_ERROR_ZERO_RETURN:
                return max(count, 0)
            if error != SSL_ERROR_WANT_READ:
                raise ConnectionError(f"TLS failed with error {error}")
            data = self.plain.recv(BUFFER_SIZE)
            if not data:
                return 0
            openssl.BIO_write(self.incoming, data, len(data))

    def sendall(self, data: bytes) -> None:
        if self._complete(openssl.SSL_write, data, len(data)) != len(data):
            raise BrokenPipeError("the other side closed the connection")

    def recv(self, size: int) -> bytes:
        count = self._complete(openssl.SSL_read, self.buffer, min(size, BUFFER_SIZE))
        return self.buffer.raw[:count]

    def close(self) -> None:
        openssl.SSL_free(self.ssl)
        self.ssl = None
        self.plain.close()
