# shellcheck shell=bash
# parameter NAME: the last value of wirebird.NAME= on the kernel command line.
parameter() {
  tr ' ' '\n' </proc/cmdline | sed -n "s/^wirebird\.$1=//p" | tail -n 1
}
