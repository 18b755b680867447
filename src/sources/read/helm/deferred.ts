/** Detects placeholders that are specific to chart values and are replaced during deployment. */
import { argoPlaceholder, type StandIn } from '../../../airflow/detect/index.ts'
import type { TextFile } from '../text-files.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * Checks whether any file has the Argo CD Vault plugin's path annotation. With that annotation, the plugin treats
 * `<key>` as a placeholder.
 */
export function hasArgoPath(files: readonly TextFile[]): boolean {
  return files.some(({ bytes }) => bytes.includes('avp.kubernetes.io/path'))
}

export function shortArgoPlaceholder(text: string): StandIn | undefined {
  return /<[\w.-]{1,200}(?: ?\|[^<>]{1,200})?>/.test(text) ? argoPlaceholder() : undefined
}

const referenceStandIn = (): StandIn => ({
  what: 'a Kubernetes $(NAME) reference',
  hint: `store the complete value with ${plenum('add')}`,
})

/**
 * Detects a `$(NAME)` reference in an `env` value, which Kubernetes replaces with another variable of the container.
 * `$$` escapes the reference.
 */
export function kubernetesReference(text: string): StandIn | undefined {
  return /\$\([A-Z_][A-Z\d_]*\)/.test(text.replaceAll('$$', '')) ? referenceStandIn() : undefined
}
