"""A line with a speed, a delay and losses, between this network and the namespace `far`. Both lead nowhere else."""

import collections
import contextlib
import fcntl
import os
import random
import select
import struct
import subprocess
import sys
import threading
import time
from pathlib import Path

from rig import nodes


def shell(command):
    subprocess.run(command, shell=True, check=True, env=nodes.ENVIRONMENT, stdout=subprocess.DEVNULL)


def tunnel(name):
    tunsetiff, tun_without_header = 0x400454CA, 0x1001
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, tunsetiff, struct.pack("16sH", name.encode(), tun_without_header))
    return device


def carry(near, far, shape):
    """Passes packets between two tunnels, late and not all of them. Many kernels lack `tc netem`."""
    under_way = collections.deque()
    while True:
        wait = max(0, under_way[0][0] - time.monotonic()) if under_way else None
        for device in select.select([near, far], [], [], wait)[0]:
            packet = os.read(device, 2000)
            if random.random() >= shape["loss"]:
                under_way.append((time.monotonic() + shape["delay"], far if device == near else near, packet))
        while under_way and under_way[0][0] <= time.monotonic():
            with contextlib.suppress(OSError):
                os.write(*under_way.popleft()[1:])


def lay(near, far):
    """Starts the script again in its own network, and joins two addresses. Returns delay and loss, to be changed."""
    if "SAFELIGHT_BENCH_APART" not in os.environ:
        os.environ["SAFELIGHT_BENCH_APART"] = "1"
        sys.exit(subprocess.call(["unshare", "--net", "--mount", sys.executable, *sys.argv]))
    shape = {"delay": 0, "loss": 0}
    threading.Thread(target=carry, args=(tunnel("near"), tunnel("far"), shape), daemon=True).start()
    shell("mount -t tmpfs none /run && ip netns add far && ip link set far netns far")
    for name, address, there in (("near", near, ""), ("far", far, "-n far")):
        shell(f"ip {there} link set lo up && ip {there} link set {name} up && ip {there} a add {address}/24 dev {name}")
        shell(f"ip {there} route add default dev {name}")
    speed(100)
    return shape


def speed(up_mbit):
    """`far` downloads at 100 Mbit/s, and uploads at this."""
    for device, mbit, there in (("near", 100, ""), ("far", up_mbit, "-n far")):
        shell(f"tc {there} qdisc replace dev {device} root tbf rate {mbit}mbit burst 64kb latency 200ms")


def counted():
    """The bytes that `far` has uploaded and downloaded, with all headers."""
    row = Path("/proc/self/net/dev").read_text().split("near:")[1].split()
    return int(row[0]), int(row[8])
