/** Finds placeholders that only have their meaning in chart values, where they are filled in during deployment. */
import { ARGO_PLACEHOLDER, type StandIn } from '../../../airflow/detect/index.ts'
import type { TextFile } from '../text-files.ts'

/** The annotation with which the Argo CD Vault plugin also replaces the short form `<key>`. */
export function hasArgoPath(files: readonly TextFile[]): boolean {
  return files.some(({ bytes }) => bytes.includes('avp.kubernetes.io/path'))
}

export function shortArgoPlaceholder(text: string): StandIn | undefined {
  return /<[\w.-]{1,200}(?: ?\|[^<>]{1,200})?>/.test(text) ? ARGO_PLACEHOLDER : undefined
}

const KUBERNETES_REFERENCE: StandIn = {
  what: 'a Kubernetes $(NAME) reference',
  hint: 'store the complete value with `plenum add`',
}

/** In an `env` list, Kubernetes replaces `$(NAME)` with another variable of the container. `$$` is an escape. */
export function kubernetesReference(text: string): StandIn | undefined {
  return /\$\([A-Z_][A-Z\d_]*\)/.test(text.replaceAll('$$', '')) ? KUBERNETES_REFERENCE : undefined
}
