# shellcheck shell=bash
# For the scripts that download from Debian's archive.

# mirror LABEL: the address of Debian's archive with this label among apt's sources, if any.
mirror() {
  # shellcheck disable=SC2016  # apt expands the field
  apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Label: $1" | sed -n 1p
}
