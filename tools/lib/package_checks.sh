# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# The parts of tools/soak that install the package or run the image: package, podman and arm64.

package() {
  step 'package setup' configure build/portable -Dbuildtype=release &&
    step 'package build' ninja -C build/portable -j "$jobs" installed || exit 1
  export WIREBIRD_BUILD=build/portable
  count 'the package in a fresh Debian 12 root' tests/packaging/fresh_root_test.py
  count 'the Compose stack in network namespaces' tests/packaging/stack_test.py
}

podman() {
  tools/setup podman && step 'download peers' tools/setup peers && release installed || exit 1
  count 'the image in podman and containerd' env WIREBIRD_BUILD=build/release \
    tests/packaging/podman.py
}

arm64() {
  local build=build/arm64/release units=tests/arm64/unit_tests.py sysroot deb
  local packed=(--arch arm64 --build "$build")
  tools/setup arm64 && sysroot=$(tools/arm64/sysroot) &&
    step 'arm64 setup' configure $build --cross-file "$sysroot/cross.ini" -Dbuildtype=release \
      -Ddpdk=enabled -Dwerror=false &&
    step 'arm64 programs' ninja -C $build -j "$jobs" installed &&
    step 'arm64 unit tests' build_listed $build $units $build targets &&
    step 'arm64 image' tools/image "${packed[@]}" --root "$results/image" &&
    deb=$(tools/package "${packed[@]}" --output "$results") || exit 1
  count 'unit tests under user-mode QEMU' $units $build user
  count 'the package, the image and the other unit tests on an arm64 kernel' \
    tests/arm64/machine --install "$deb" sh -c \
    "WIREBIRD_IMAGE=$results/image python3 -m tests.arm64.installed && $units $build kernel"
}
