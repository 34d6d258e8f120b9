# deploy/image.sh lays out the context of this file, and builds it.
ARG BASE=debian:bookworm-slim
FROM $BASE
LABEL org.opencontainers.image.title="Kronika" \
      org.opencontainers.image.description="A replicated log broker that speaks Kafka's protocol" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY local/ /usr/local/
# A new volume takes the owner of the folder that it covers. The first command fails on a base whose glibc is too old.
RUN kronika version && \
    install -D -m 644 -t /etc/kronika /usr/local/share/kronika/image/kronika.yaml && \
    { test -e /etc/ssl/certs/ca-certificates.crt || \
      install -D -m 644 -t /etc/ssl/certs /usr/local/share/kronika/image/ca-certificates.crt; } && \
    groupadd --gid 10001 kronika && useradd --uid 10001 --gid kronika --no-log-init --home-dir /nonexistent kronika && \
    install -d -m 750 -o kronika -g kronika /var/lib/kronika /volumes/1 /volumes/2 /volumes/3
USER 10001:10001
VOLUME /var/lib/kronika
EXPOSE 9092 9192 9644
ENTRYPOINT ["kronika-entrypoint"]
