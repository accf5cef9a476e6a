#cloud-config
# A VM that joins your library at its first start, and offers itself as the gateway for your clients.
# Fill in the lines marked with <-. See deploy/vm.md.
write_files:
  - path: /root/safelight.conf
    permissions: "0600"
    content: |
      # Where the VM downloads the package that deploy/release made, and its line in SHA256SUMS.
      package=https://example.org/safelight.deb   # <-
      sha256=0000   # <-
      # What `safelight invite` printed on a studio computer: good for a day, and for one computer.
      code=SAFELIGHT-   # <-
      name=vm
      place=cloud
      drive=/srv/safelight,media=cloud
  - path: /etc/systemd/system/safelight.service.d/gateway.conf
    content: |
      # Clients come to port 443, which takes this right.
      [Service]
      CapabilityBoundingSet=CAP_NET_BIND_SERVICE
      AmbientCapabilities=CAP_NET_BIND_SERVICE
  - path: /root/safelight-join
    permissions: "0700"
    content: |
      #!/bin/bash
      set -euo pipefail
      . /root/safelight.conf
      curl --fail --silent --show-error --location --retry 5 --output /var/tmp/safelight.deb "$package"
      echo "$sha256  /var/tmp/safelight.deb" | sha256sum --check
      apt-get install --yes /var/tmp/safelight.deb
      # The VM's own firewall, where one is at work. The provider's is opened on its web page.
      if command -v ufw && ufw status | grep -q 'Status: active'; then ufw allow 3210 && ufw allow 443/tcp; fi
      if command -v firewall-cmd && firewall-cmd --state; then
        firewall-cmd --permanent --add-port 3210/tcp --add-port 3210/udp --add-port 443/tcp
        firewall-cmd --reload
      fi
      # It waits for an hour: a studio whose router lets nobody in has to call it (deploy/vm.md).
      safelight setup --timeout 1h --join "$code" --name "$name" --site "$place" --volume "$drive" --start machine
      rm /root/safelight.conf /var/tmp/safelight.deb
  - path: /root/safelight-gateway
    permissions: "0700"
    content: |
      #!/bin/bash
      set -euo pipefail
      config() { runuser --user safelight -- safelight --home /var/lib/safelight config "$@"; }
      config gateway.listen 0.0.0.0:443
      # This accepts the terms of Let's Encrypt, which certifies the VM's IP address.
      config web.acme on
      # Deliveries that you leave here take this much of the VM's own disk at most.
      config gateway.room 20GB
package_update: true
packages: [curl, ca-certificates]
runcmd:
  # What it says stands in /var/log/cloud-init-output.log. If it failed, correct /root/safelight.conf and run it again.
  - /root/safelight-join && /root/safelight-gateway
