# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Installs the tools of CI and of the jobs of dev/check. Source this file in the root of the checkout.

# A tool is a Debian package, or one of the names below. A container engine that this starts stops when the shell exits.
need_tools() { # TOOL...
  local tool packages=()
  for tool in "$@"; do
    case $tool in
      java)
        command -v javac > /dev/null || packages+=(openjdk-25-jdk-headless)
        command -v mvn > /dev/null || packages+=(maven)
        ;;
      npm) from_conda_forge nodejs npx nodejs=26 ;;
      go) command -v gofmt > /dev/null || packages+=(golang-go) ;;
      browser) packages+=(chromium chromium-driver fonts-dejavu-core libnss3-tools) ;;
      loop-devices) packages+=(e2fsprogs xfsprogs util-linux mount) ;;
      python-grpc) packages+=(python3-grpcio python3-protobuf protobuf-compiler protobuf-compiler-grpc libprotobuf-dev) ;;
      go-grpc)
        # With the default version 1.3 of the older protobuf library, gRPC cannot encode what protoc-gen-go generates.
        packages+=(golang-go golang-github-golang-protobuf-1-5-dev golang-google-grpc-dev golang-google-protobuf-dev)
        packages+=(protobuf-compiler libprotobuf-dev protoc-gen-go protoc-gen-go-grpc)
        ;;
      ruff) from_conda_forge ruff ruff ruff=0.16.9 ;;
      actionlint) from_conda_forge actionlint actionlint actionlint=1.7.12 ;;
      mdbook) from_conda_forge mdbook mdbook mdbook=0.5.2 ;;
      compose-plugin) use_compose_plugin ;;
      seaweedfs) from_conda_forge seaweedfs weed seaweedfs=4.18 ;;
      minio) from_conda_forge minio minio minio-server=2025.01.20.14.49.07 ;;
      kubernetes)
        from_conda_forge kubernetes "helm kubectl kube-apiserver kube-controller-manager etcd" \
          kubernetes-helm=4 kubernetes-client=1.34 kubernetes-server=1.34 etcd
        ;;
      docker) start_container_engine ;;
      *) command -v "$tool" > /dev/null || packages+=("$tool") ;;
    esac
  done
  from_debian "${packages[@]}"
}

from_debian() { # PACKAGE...
  local package missing=()
  for package in "$@"; do
    [[ $(dpkg-query -W -f '${Status}' "$package" 2> /dev/null) = *"ok installed"* ]] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  if ! command -v apt-get > /dev/null || [ "$(id -u)" != 0 ]; then
    echo "warning: installing needs apt-get and root, so provide these Debian packages yourself: ${missing[*]}" >&2
    return
  fi
  echo "installing ${missing[*]}"
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" > /dev/null
}

from_conda_forge() { # DIRECTORY "COMMANDS" PACKAGE...
  local prefix=${XDG_CACHE_HOME:-$HOME/.cache}/varve/$1 commands
  read -ra commands <<< "$2"
  export PATH=$PATH:$prefix/bin
  type "${commands[@]}" &> /dev/null || micromamba create -q -y -p "$prefix" -c conda-forge "${@:3}" || {
    echo "error: micromamba could not install $2; install micromamba, or put these programs on the PATH" >&2
    return 1
  }
}

# Debian has only docker-compose 1, so "docker compose" comes from a configuration directory of its own.
use_compose_plugin() {
  ! docker compose version &> /dev/null || return 0
  export DOCKER_CONFIG=${XDG_CACHE_HOME:-$HOME/.cache}/varve/compose
  [ -x "$DOCKER_CONFIG/bin/docker-compose" ] || micromamba create -q -y -p "$DOCKER_CONFIG" -c conda-forge docker-compose=2.40
  mkdir -p "$DOCKER_CONFIG/cli-plugins"
  ln -sf ../bin/docker-compose "$DOCKER_CONFIG/cli-plugins/"
}

start_container_engine() {
  local variables
  dev/docker-engine status &> /dev/null || trap 'dev/docker-engine stop' EXIT
  dev/docker-engine start
  variables=$(dev/docker-engine env)
  eval "$variables"
}
