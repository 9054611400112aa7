# The image holds the programs of the Debian packages and their libraries. Its arguments are dynakvd's:
#   docker run -v dynakv-secret:/run/secrets/dynakv -p 6660:6660 dynakv 0.0.0.0:6660
# compose.yaml shows how to make the secret.
FROM debian:bookworm-slim AS build
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY .ci/tool.sh .ci/toolchain.sh /src/.ci/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && /src/.ci/toolchain.sh gcc cmake
ENV PATH=/src/build/tools/bin:$PATH
COPY cmake/install-dependencies.sh /src/cmake/install-dependencies.sh
RUN /src/cmake/install-dependencies.sh build package && rm -rf /var/lib/apt/lists/*
COPY . /src
RUN cd /src \
    && cmake --preset package -DDYNAKV_BUILD_ADMIN=OFF \
    && cmake --build --preset package \
    && cd build/package && cpack && mkdir /packages && mv dynakv-*.deb /packages/

FROM debian:bookworm-slim AS installed
COPY --from=build /packages /packages
COPY installer /installer
RUN apt-get update \
    && apt-get install -y --no-install-recommends /packages/*.deb busybox \
    && /installer/container/collect.sh /image

FROM scratch
LABEL org.opencontainers.image.title="DynaKV" \
      org.opencontainers.image.description="One node of a DynaKV cluster" \
      org.opencontainers.image.licenses="GPL-3.0-or-later"
COPY --from=installed /image /
ENV PATH=/usr/bin \
    LANG=C.UTF-8 \
    DYNAKV_DATA_DIR=/var/lib/dynakv \
    DYNAKV_CLUSTER_SECRET_FILE=/run/secrets/dynakv/cluster.secret
USER 10001:10001
WORKDIR /var/lib/dynakv
VOLUME /var/lib/dynakv
EXPOSE 6660 16660
STOPSIGNAL SIGTERM
# --reads: a restart does not help a node that refuses writes because its disk or memory is full.
HEALTHCHECK --interval=10s --timeout=3s --start-period=30s CMD ["/usr/bin/dynakv", "health", "--reads"]
# The program only: arguments given to `docker run` replace the default address, they do not follow it.
ENTRYPOINT ["/usr/bin/dynakvd"]
CMD ["0.0.0.0:6660"]
