# What `meson install` installs beside the programs. tools/package packs the same files.
datadir = get_option('datadir')
mandir = get_option('mandir')
programs = [wirebird_exe, control_exe, client_exe, wirebird_bench]

manual = custom_target('manual',
  output: ['man1', 'wirebird.conf.5', 'wirebird', '_wirebird'],
  command: [find_program('manual/generate.py'), meson.project_version(),
    files('../../docs/options.md'), wirebird_exe, client_exe, wirebird_bench, '@OUTDIR@',
    meson.get_external_property('emulator', [])],
  depends: programs,
  depend_files: files('manual/completion.py', 'manual/examples.py', 'manual/help_text.py',
    'manual/man_pages.py'),
  install: true,
  install_dir: [mandir, mandir / 'man5', datadir / 'bash-completion/completions',
    datadir / 'zsh/site-functions'])

configure_file(input: 'wirebird.service.in', output: 'wirebird.service',
  configuration: {'bindir': get_option('prefix') / get_option('bindir'),
    'datadir': get_option('prefix') / datadir},
  install_dir: 'lib/systemd/system')
install_data('wirebird.sysusers', rename: 'wirebird.conf', install_dir: 'lib/sysusers.d')
install_data('wirebird.conf', 'nic.conf', install_dir: datadir / 'wirebird')
install_data('save-temporary-store', install_dir: datadir / 'wirebird', install_mode: 'rwxr-xr-x')
install_data('../monitoring/alerts.yml', '../monitoring/grafana-dashboard.json',
  install_dir: datadir / 'wirebird/monitoring')

installed_targets = programs + client_libraries + static_client_libraries + [manual]
alias_target('installed', installed_targets)
