/** Error codes for installing Plenum's services on a host. */
export const HOSTS = {
  'host-unfit': {
    happened:
      'the command needs root, systemd, a free port and a system-wide installation of Plenum, and one is missing',
    fix: 'follow the hint and run the command again. Nothing was changed',
  },
  'install-failed': {
    happened: 'a step of an installation failed, or the installed service did not start. Plenum undid the installation',
    fix: 'fix the cause and run the command again. `journalctl -u UNIT` shows why a service did not start',
  },
}
