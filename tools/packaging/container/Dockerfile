# From the root of the repository:  docker build -f tools/container/Dockerfile -t wirebird .
# tools/image builds the same image without Docker, and reads its settings from the last stage.
FROM debian:bookworm AS build
# Debian's GCC is too old, so tools/setup takes GCC 16 from conda-forge.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
COPY tools/setup /src/tools/setup
COPY tools/lib/conda_tools tools/lib/toolchain.sh /src/tools/lib/
# The build dependencies, with libjs-chart.js, which the dashboard embeds.
RUN /src/tools/setup package
COPY . /src
# --build-arg ENGINE=newest adds nats-server, for JetStream and MQTT.
ARG ENGINE
RUN /src/tools/image --root /image ${ENGINE:+--engine "$ENGINE"}

FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/bin:/usr/bin
# The store of a server without store_dir.
ENV WIREBIRD_DEFAULT_STORE=/data
USER 10001:10001
WORKDIR /
EXPOSE 4222 6222 8222
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["healthcheck"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["--config", "/etc/nats/nats-server.conf"]
