"""MinIO on loopback."""

import os
import shutil
import socket
import subprocess
import time
from contextlib import contextmanager, suppress
from http.client import HTTPConnection

from nodes import PATIENCE, must


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def is_ready(address):
    with suppress(OSError):
        connection = HTTPConnection(address, timeout=PATIENCE)
        connection.request("GET", "/minio/health/cluster")
        return connection.getresponse().status == 200
    return False


@contextmanager
def serve(folder, port):
    """Serves the data in `folder`/s3 to whoever has `folder`/keys.txt. Gives the address of the bucket `photos`."""
    must(shutil.which("minio"), "minio is not on the PATH")
    user, password = (folder / "keys.txt").read_text().split()
    address = f"127.0.0.1:{port}"
    settings = {"ROOT_USER": user, "ROOT_PASSWORD": password, "BROWSER": "off", "UPDATE": "off"}
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder)}
    environment |= {f"MINIO_{key}": value for key, value in settings.items()}
    command = ["minio", "server", folder / "s3", "--address", address]
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            deadline = time.monotonic() + PATIENCE
            while not is_ready(address):
                must(server.poll() is None and time.monotonic() < deadline, f"minio does not start on {address}")
                time.sleep(0.2)
            yield f"http://{address}/photos"
        finally:
            server.kill()


@contextmanager
def new_bucket(folder):
    """Serves an empty bucket that has Object Lock."""
    (folder / "keys.txt").write_text("test-key\ntest-secret\n")
    with serve(folder, free_port()) as bucket:
        signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "test-key:test-secret", "--noproxy", "*"]
        lock = ["--header", "x-amz-bucket-object-lock-enabled: true"]
        subprocess.run(["curl", "-fsS", "--retry", "5", "-X", "PUT", *signed, *lock, bucket], check=True)
        yield bucket
