# One image for all roles and for the command `csmr`:  docker build -t csmr-orleans .
# Try it:  docker run --rm -p 127.0.0.1:8080:8080 csmr-orleans --open rest
# Keep the data:  docker run -p 127.0.0.1:8080:8080 -v csmr:/var/lib/csmr csmr-orleans --open rest
# Without --open rest, the server needs --access with an access file.
# The base images come without a shell and run as user 1654; the root file system may be read-only (/tmp for diagnostics, /var/lib/csmr for data).
ARG SDK=mcr.microsoft.com/dotnet/sdk:11.0
# The variant "extra" has the time zones that schedules need.
ARG RUNTIME=mcr.microsoft.com/dotnet/aspnet:11.0-resolute-chiseled-extra

# The SDK runs on the processor of the builder, also for an image with another --platform.
FROM --platform=${BUILDPLATFORM:-linux} ${SDK} AS build
WORKDIR /source
COPY . .
# For the image of a release:  --build-arg VERSION_SUFFIX= --build-arg COMMIT=$(git rev-parse HEAD)
ARG VERSION_SUFFIX=dev
ARG COMMIT=
ARG TARGETARCH
# A restore with --arch would not fit the lock files. The server comes last, so that it gets the shared libraries as they are compiled for it.
RUN flags="-p:CsmrCompilesAhead=true -p:VersionSuffix=${VERSION_SUFFIX} -p:SourceRevisionId=${COMMIT} -p:DebugType=none -p:GenerateDocumentationFile=false" \
 && dotnet restore src/Csmr.Cli $flags \
 && dotnet restore src/Csmr.Server $flags \
 && dotnet publish src/Csmr.Cli --no-restore -c Release -o /out/app ${TARGETARCH:+--arch $TARGETARCH} $flags \
 && dotnet publish src/Csmr.Server --no-restore -c Release -o /out/app ${TARGETARCH:+--arch $TARGETARCH} $flags \
 && mkdir -p /out/data && ln -s /var/lib/csmr /out/app/data

FROM ${RUNTIME}
COPY --from=build /out/app /app
# A volume that Docker makes belongs to the owner of this folder. Without -v, each container gets a volume of its own.
COPY --from=build --chown=1654:1654 /out/data /var/lib/csmr
VOLUME /var/lib/csmr
WORKDIR /app
# Objects are collected when 16 MiB of new ones are there, not 3 to 6: most are gone by then (docs/inside/performance.md). Only the environment can say so.
ENV DOTNET_GCgen0size=0x1000000
# Flags come before these. Replicas serve REST only where --urls says so.
ENV CSMR_DATA=/var/lib/csmr \
    CSMR_MANIFEST=/app/samples/compositions/audited-store.yaml \
    CSMR_DEFAULT_URLS=http://*:8080
USER 1654:1654
EXPOSE 8080 8081 11111 30000
ENTRYPOINT ["/app/Csmr.Server"]
