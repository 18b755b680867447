/** Decides which integration tests `npm run check` runs for a set of changed files. Pure. */

/**
 * Returns the test folders to run (`folders`) and the changed folders that slower suites also cover (`untested`).
 * `importersOf(feature)` must return the features that import `feature`.
 */
export function affectedTests(changed, importersOf) {
  const features = new Set()
  const folders = new Set()
  const untested = new Set()
  for (const file of changed) {
    const [top, second, third, fourth] = file.split('/')
    if (top === 'web' || top === 'bin' || top === 'examples') untested.add(top)
    if ((top !== 'src' && top !== 'test') || third === undefined) continue
    if (top === 'src' && file.endsWith('.test.ts')) continue
    if (second === 'features' && fourth !== undefined) {
      if (top === 'src') features.add(third)
      else folders.add(`test/features/${third}/`)
      continue
    }
    const own = second === 'terminal' ? 'cli' : second
    if (['cli', 'core', 'server'].includes(own)) folders.add(`test/${own}/`)
    if (top === 'src' || !folders.has(`test/${own}/`)) untested.add(`${top}/${second}`)
  }
  for (const feature of features) {
    folders.add(`test/features/${feature}/`)
    for (const importer of importersOf(feature)) features.add(importer)
  }
  return { folders: [...folders], untested: [...untested] }
}
