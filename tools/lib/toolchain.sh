# shellcheck shell=bash
# Makes a script use the compiler, CMake and Node.js that tools/setup has fetched, if there are any.
# The folder may not exist yet, so a script can source this file before it calls tools/setup.

toolchain=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")/build/toolchain
[[ $PATH == "$toolchain/bin:"* ]] || PATH=$toolchain/bin:$PATH

# The command of the user's compiler. Scripts later set CXX for the builds with clang.
read -ra default_compiler <<<"${CXX:-c++}"

# Prints the folder of the GCC that provides the standard library. Its name is GCC's version.
gcc_directory() {
  local library
  library=$(env "${default_compiler[@]}" -print-libgcc-file-name) && realpath -m "${library%/*}"
}

# set_up_build DIR SOURCE OPTION...: runs `meson setup`, unless the directory is already set up with
# these options and this compiler. Meson itself would keep the compiler that it has first found.
set_up_build() {
  local dir=$1 wanted option compiler launcher=()
  wanted="${CXX:-default} $(gcc_directory) ${*:3}"
  for option in "${@:3}"; do
    [[ $option != *.ini ]] || wanted+=" $(cksum <"$option")"
  done
  if [[ -f $dir/build.ninja && $(cat "$dir/.options" 2>/dev/null) == "$wanted" ]]; then
    return 0
  fi
  rm -rf "$dir"
  # With the whole path, ninja and `meson test` also work in a shell that has another PATH.
  if [[ -z ${CXX-} && -x $toolchain/bin/c++ ]]; then
    ! command -v ccache >/dev/null || launcher=(ccache)
    printf -v compiler '%q ' "${launcher[@]}" "$toolchain/bin/c++"
    local -x CXX=${compiler% }
  fi
  meson setup "$@" && printf '%s\n' "$wanted" >"$dir/.options"
}
