/** Error codes for generating a CI pipeline and running its steps. */
export const PIPELINES = {
  'pipeline-api': {
    happened: "GitHub or GitLab did not issue the job's token, or rejected the comment that Plenum posted",
    fix: "check the job's permissions and `PLENUM_COMMENT_TOKEN`, then run the job again",
  },
  'pipeline-file': {
    happened:
      'a `file` reference points to a file that git ignores or does not track, so the file would be missing in the `apply` job',
    fix: "commit the file, or use an `env` reference. If a CI step or the runner provides the file, you can pass this check by mentioning the file's path anywhere in the pipeline definition, even in a comment",
  },
  'pipeline-fork': {
    happened: 'a job for a pull request from a fork tried to log in to Vault',
    fix: 'read the plan in the log of the `check` job instead',
  },
  'pipeline-git': {
    happened: 'git is not installed, or cannot find the repository, commit or branch',
    fix: 'run the command in a clone that contains the `--base` commit and can reach `origin`',
  },
  'pipeline-limit': {
    happened:
      "GitHub or GitLab cannot store, mask or isolate the pipeline's secrets, or another of their limits applies. For example, GitLab cannot mask a value that contains spaces",
    fix: 'follow the hint. See [pipelines.md](pipelines.md#limits-of-github-and-gitlab) for the limits',
  },
  'pipeline-outdated': {
    happened: 'the branch has a newer commit than the one that this job is running on, so nothing was applied',
    fix: 'make sure that the pipeline runs for the latest commit',
  },
  'pipeline-refused': {
    happened:
      "Vault rejected the job's login. Either the job's token is for a different repository, branch or event, or the role does not exist in Vault yet",
    fix: "compare `pipeline` in plenum.yaml with the claims in the message (they are case-sensitive), then ask the hub's operator to run `plenum apply`",
  },
  'pipeline-setup': {
    happened:
      'the hub or its repository does not meet a requirement of the pipeline, or the command would overwrite an existing pipeline file',
    fix: 'follow the hint. See [environments-and-ci.md](../guides/environments-and-ci.md#set-up-a-pipeline) for all setup steps',
  },
  'pipeline-variable': {
    happened: 'a variable that the job needs is empty or unset, or the workflow does not pass it to the job',
    fix: "set the variable in the pipeline's CI environment. On GitHub, regenerate the workflow after you add an `env` reference",
  },
}
