"""What processes say to each other over the network, as somebody hears it who listens in between. Needs root, and a network
namespace in which nobody else talks."""
import socket
import time

import own_network
from skips import CAP_NET_RAW, NO_NETWORK, has_capability, skip_part

ETH_P_ALL = 3


def enter_network():
    """If this script may capture packets, starts it again in a network namespace of its own. Returns whether it is in one."""
    entered = has_capability(CAP_NET_RAW) and own_network.enter()
    if not entered:
        skip_part("the capture of network traffic", f"it needs CAP_NET_RAW, and {NO_NETWORK}")
    return entered


def overheard(ports, seconds=1.0):
    """What is sent to these TCP ports, and back, on all devices of this namespace."""
    sniffer = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    sniffer.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
    sniffer.settimeout(0.1)
    data, end = bytearray(), time.monotonic() + seconds
    while time.monotonic() < end:
        try:
            packet = sniffer.recv(1 << 17)
        except TimeoutError:
            continue
        at = 14 + 4 * (packet[14] & 15)  # behind Ethernet and IPv4
        if packet[23] == socket.IPPROTO_TCP and {int.from_bytes(packet[at:at + 2], "big"),
                                                 int.from_bytes(packet[at + 2:at + 4], "big")} & ports:
            data += packet[at + 20:]
    sniffer.close()
    return bytes(data)
