/** Commands that use a Kubernetes cluster. */
export const KUBERNETES = {
  'kubectl-missing': {
    happened: 'the command needs `kubectl`, and PATH has none outside of the project',
    hint: 'install kubectl, or leave out --kubectl',
  },
  'kubectl-failed': {
    happened: '`kubectl` failed: the cluster does not answer, the context is wrong, or your login lacks a permission',
    hint: 'check `kubectl config current-context`; --kube-context chooses another',
  },
  'verify-release': {
    happened:
      "a workload or service account in the cluster does not fit the hub's roles and settings; as a warning: it could not be checked, or it weakens team isolation",
    hint: 'merge the output of `plenum airflow config helm` into your values, and upgrade the release',
  },
  'auth-setup-refused': {
    happened:
      '`--setup` did not configure the auth method, usually because a permission is missing in Vault or in the cluster',
    hint: 'give the printed script to an administrator',
  },
  'job-role-in-use': {
    happened:
      "the CronJob's role in Vault admits another namespace or audience, and changing it would lock the installed job out",
    hint: 'check --namespace; to move the job, add --replace-role, apply the new manifests, and delete a CronJob in the old namespace',
  },
  'job-outdated': {
    happened: "a CronJob has its own copy of the hub's files, and that copy differs from them or from what was applied",
    hint: "run the job's command with `--schedule kubernetes` again, and apply its manifests; if its rules are the newer ones, run `plenum apply`",
  },
} as const
