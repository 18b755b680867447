/** Error codes for commands that use a Kubernetes cluster. */
import { plenum } from './command-line.ts'

export const KUBERNETES = {
  'kubectl-missing': {
    happened:
      'the command needs `kubectl`, which was not found on PATH. Programs inside the project folder are ignored',
    hint: 'install kubectl, or omit --kubectl',
  },
  'kubectl-failed': {
    happened:
      '`kubectl` failed, because the cluster is not responding, the context is wrong, or your Kubernetes user lacks a permission',
    hint: 'check `kubectl config current-context`, or choose another context with --kube-context',
  },
  'verify-release': {
    happened:
      "a Kubernetes workload or service account does not match the hub's Vault roles and settings. Plenum reports a warning instead of an error if the mismatch only weakens team isolation, or if a check could not run",
    hint: (): string =>
      `merge the output of ${plenum('airflow config helm')} into your Helm values, then upgrade the release`,
  },
  'auth-setup-refused': {
    happened:
      '`--setup` could not configure the auth method, usually because of a missing permission in Vault or Kubernetes',
    hint: 'ask an administrator to run the printed script',
  },
  'job-role-in-use': {
    happened:
      "a job's Vault role already exists, but is bound to a different namespace or audience than the new job would use. Changing the role would stop the installed job from logging in",
    hint: 'check the namespace; to move the job, pass --overwrite-role, apply the new manifests, and delete the old CronJob or Deployment',
  },
  'unit-program-missing': {
    happened:
      'a timer, service or cron entry of the hub on this machine starts a program that no longer exists, usually because Node or Plenum was upgraded into another folder',
    fix: 'run the same command with `--schedule` again and install the new file, or delete the file',
  },
  'job-outdated': {
    happened:
      "a CronJob or the maintenance pod runs with a copy of the hub's configuration files. That copy differs from the current files, or from the configuration that was applied to Vault",
    hint: (): string =>
      `regenerate the job's manifests with \`--schedule kubernetes\` or ${plenum('monitor manifests')} and apply them; if the job has newer rotation rules than Vault, run ${plenum('apply')}`,
  },
} as const
