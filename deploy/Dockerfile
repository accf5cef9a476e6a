# One program, the C library and nothing else. The context is what build.sh lays out: these, and empty folders.
FROM scratch
COPY --chown=65532:65532 root/ /
USER 65532:65532
# In a container the program joins by its variables, and waits instead of ending where it cannot.
ENV SAFELIGHT_HOME=/data HOME=/data SAFELIGHT_CONTAINER=1 SAFELIGHT_SETUP=0.0.0.0:3212
# The node's home, and its drives: each a folder below /volumes.
VOLUME ["/data", "/volumes"]
# Photos come in and go out here.
WORKDIR /photos
# Peers, by TCP and QUIC. The API stays on the container's own loopback, where `docker exec` reaches it.
EXPOSE 3210/tcp 3210/udp
# The dashboard over TLS: for the setup, and after `config web.listen 0.0.0.0:3212`.
EXPOSE 3212/tcp
# Healthy is a node that answers. Whether the library is safe is another question: `safelight status` answers it.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s --retries=3 \
  CMD ["/bin/safelight", "--timeout", "8s", "nodes", "--json"]
ENTRYPOINT ["/bin/safelight"]
CMD ["run"]
