/** Error codes for installing Plenum's services on a host. */
export const HOSTS = {
  'invitation-invalid': {
    happened: 'the input of `join` is not a complete invitation for that command',
    fix: 'pipe the output of the matching `invite` command into `join`',
  },
  'hub-unpublished': {
    happened: 'Vault lacks the list of the names under `env_vars`, or the role may not read it',
    fix: 'run `plenum apply`',
  },
  'invitation-used': {
    happened: 'an invitation has expired or was already redeemed',
    fix: 'invite the host again. If you did not redeem it, somebody else may have: first run `plenum revoke host:NAME`',
  },
  'host-login': {
    happened: "a host's login expired, was revoked or is damaged, so the host cannot renew its credentials",
    fix: 'invite the host again with `plenum credentials invite` or `plenum monitor invite`',
  },
  'host-unfit': {
    happened:
      'the host lacks root, systemd, a free port or a system-wide program, or the command would overwrite an existing installation',
    fix: 'follow the hint and run the command again. Nothing was changed',
  },
  'bundle-invalid': {
    happened: 'the input of `plenum server install --from` is not a complete bundle. Nothing was changed',
    fix: 'check that `plenum cluster export` succeeded, and that both machines have the same version of Plenum',
  },
  'maintenance-upgraded': {
    happened: 'Node or Plenum was replaced on disk while the maintenance service was running, so the service exited',
    fix: 'nothing under systemd, which starts the new version. Otherwise, start the service again',
  },
  'install-failed': {
    happened: 'a step of an installation failed, or the installed service did not start. Plenum undid the installation',
    fix: 'fix the cause and run the command again. `journalctl -u UNIT` shows why a service did not start',
  },
}
