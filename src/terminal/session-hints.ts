/** Replaces suggested commands that would store secret IDs on this machine. Pure. */
export function withoutIssuing(text: string): string {
  return text
    .replaceAll(/`plenum cluster harden(?![^`]*--no-credentials)/g, '$& --no-credentials')
    .replaceAll(
      /(?<=\b[Rr]un )`plenum up((?: -e \S+)?)`/g,
      "`plenum apply$1` (for a host's login and files, `plenum credentials invite$1`)",
    )
}
