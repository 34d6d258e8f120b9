# deploy/image.sh lays out the context of this file, and builds it.
ARG BASE=debian:bookworm-slim
FROM $BASE
LABEL org.opencontainers.image.title="Kronika" \
      org.opencontainers.image.description="A replicated log broker that speaks Kafka's protocol" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY local/ /usr/local/
# The first command fails on a base whose glibc is too old.
RUN kronika version && \
    { test -e /etc/ssl/certs/ca-certificates.crt || \
      install -D -m 644 -t /etc/ssl/certs /usr/local/share/kronika/image/ca-certificates.crt; } && \
    bash /usr/local/share/kronika/image/layout.sh
USER 10001:10001
VOLUME /var/lib/kronika
EXPOSE 9092 9192 9644
ENTRYPOINT ["kronika-entrypoint"]
