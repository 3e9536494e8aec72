"""pebble in the place of Let's Encrypt, on a host (hosts.py) that is also shop.example and www.example."""
import json

import hosts
from certificates import Authority

CONFIGURATION = {"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80,
                            "tlsPort": 443, "certificate": "/root/pebble.pem", "privateKey": "/root/pebble.key"}}


def configure_certbot(host: hosts.Host) -> None:
    """certbot asks only pebble from now on, whether that runs or not."""
    host.run("rm -rf /etc/letsencrypt/{accounts,archive,live,renewal,renewal-hooks}").check_returncode()
    host.write("/etc/letsencrypt/cli.ini", "server = https://localhost:14000/dir\n")


def start_pebble(host: hosts.Host) -> None:
    """The root of the certificates that it issues is written to /root/root.pem."""
    authority = Authority(host.root / "root/authority")
    authority.issue(str(host.root / "root/pebble.pem"), str(host.root / "root/pebble.key"))
    host.write("/root/pebble.json", json.dumps(CONFIGURATION))
    # pebble caches this file for some seconds, so every name must be there before it starts.
    host.write("/etc/hosts", "127.0.0.1 localhost shop.example www.example checkout.shop.example\n"
                             f"{host.address} {host.name}\n")
    configure_certbot(host)
    done = host.run("""
        cp authority/authority.pem /etc/ssl/certs/ca-certificates.crt
        PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 pebble -config pebble.json > pebble.log 2>&1 &
        curl -sSf --retry 60 --retry-delay 1 --retry-connrefused -o root.pem https://localhost:15000/roots/0""")
    assert done.returncode == 0, done.stdout
