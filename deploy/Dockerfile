# Steersman's image. From the root of the repository:
#
#   docker build --file deploy/Dockerfile --tag steersman .
#
# The last stage holds Python, the packages of requirements.lock and Steersman, all compiled, so that it starts quickly from
# a read-only file system. It writes only to /tmp and, with SQLite, to /var/lib/steersman.

FROM debian:trixie-slim AS python
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates python3 \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*

FROM python AS build
RUN apt-get update && apt-get install --yes --no-install-recommends python3-venv
WORKDIR /build
COPY requirements.lock requirements-build.lock ./
RUN python3 -m venv tools && tools/bin/pip install --require-hashes --requirement requirements-build.lock
RUN python3 -m venv --without-pip /opt/steersman \
 && tools/bin/pip --python /opt/steersman install --no-compile --require-hashes --requirement requirements.lock
COPY pyproject.toml README.md ./
COPY bot bot
COPY commands commands
COPY deploy/chart deploy/chart
RUN tools/bin/python -m hatchling build --target wheel \
 && tools/bin/pip --python /opt/steersman install --no-compile --no-deps dist/*.whl
# Steersman does not import the API classes and models of the Kubernetes client, which are half of all code here.
RUN /opt/steersman/bin/python -m compileall -q -j 0 -x 'kubernetes/.*/(api|models)/' --invalidation-mode unchecked-hash /opt/steersman/lib

FROM python
COPY --from=build /opt/steersman /opt/steersman
RUN install --directory --owner=65532 --group=65532 /var/lib/steersman
ENV PATH=/opt/steersman/bin:$PATH HOME=/tmp PYTHONDONTWRITEBYTECODE=1
ENV STEERSMAN_LISTEN_HOST=0.0.0.0 STEERSMAN_DATABASE_URL=sqlite:////var/lib/steersman/steersman.db
USER 65532:65532
# Here are policy.yaml and, if you like, a .env file.
WORKDIR /etc/steersman
ENTRYPOINT ["steersman"]
CMD ["run"]
