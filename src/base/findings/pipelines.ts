/** Writing a pipeline, and running its steps. */
export const PIPELINES = {
  'pipeline-api': {
    happened: "GitHub or GitLab did not give the job's token, or did not take the comment",
    mend: "check the job's permissions and `PLENUM_COMMENT_TOKEN`, and run the job again",
  },
  'pipeline-file': {
    happened:
      'a `file` reference names a file that git ignores or does not track, so the `apply` job would not have it',
    mend: "commit it, or use an `env` reference; if a step or the runner provides it, write its path in the pipeline's file",
  },
  'pipeline-fork': {
    happened: 'a job of a pull request from a fork tried to sign in',
    mend: 'read the plan in the log of the job `check`',
  },
  'pipeline-git': {
    happened: 'git is missing, or does not know the repository, the commit or the branch',
    mend: 'work in a clone that has the commit of `--base` and can reach `origin`',
  },
  'pipeline-limit': {
    happened: 'GitHub or GitLab cannot store, mask or isolate something that the pipeline needs',
    mend: 'follow the hint; [pipelines.md](pipelines.md#limits-of-github-and-gitlab) lists the limits',
  },
  'pipeline-outdated': {
    happened: "the branch has a newer commit than the job's; nothing was applied",
    mend: 'see that the pipeline of the newest commit runs',
  },
  'pipeline-refused': {
    happened: "the job's token is of another repository, branch or event, or the role is not in Vault yet",
    mend: 'compare `pipeline` in plenum.yaml with the claims in the message, including letter case, and let the operator run `plenum apply`',
  },
  'pipeline-setup': {
    happened: 'the hub or its repository lacks something that a pipeline needs, or its file would be replaced',
    mend: 'follow the hint; [pipelines.md](pipelines.md#set-it-up) has all steps',
  },
  'pipeline-variable': {
    happened: 'a variable that the job needs is empty or not set, or the workflow does not pass it',
    mend: "set it in the pipeline's environment in CI; on GitHub, write the workflow again after a new `env` reference",
  },
}
