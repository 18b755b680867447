/** Reads a Dockerfile's base images, settings and build arguments, and the final user of its last stage. */
import { instructionsOf } from '../../../../sources/read/compose/dockerfile-lines.ts'
import { dockerWords } from '../../../../sources/read/compose/dockerfile-words.ts'
import type { FileFacts, LocatedText } from '../facts.ts'
import { expandKnownVariables } from '../values.ts'
import { readCommand, unquoted } from './commands.ts'

export function readDockerfile(file: string, text: string, into: FileFacts): void {
  const { escape, instructions } = instructionsOf(text)
  const known = new Map<string, string>()
  const stages = new Map<string, { user?: LocatedText }>([['scratch', {}]])
  let stage: { user?: LocatedText } = {}
  for (const { keyword, rest, line, column } of instructions) {
    const at = { file, line, column }
    const words = dockerWords(rest, escape).map(unquoted)
    if (keyword === 'FROM') {
      const [image = '', , name] = words
        .filter((word) => !word.startsWith('--'))
        .map((word) => expandKnownVariables(word, known))
      if (image !== '' && !stages.has(image.toLowerCase())) into.images.push({ text: image, at })
      stage = { ...stages.get(image.toLowerCase()) }
      if (name !== undefined) stages.set(name.toLowerCase(), stage)
    } else if (keyword === 'USER') {
      stage.user = { text: expandKnownVariables(words[0] ?? '', known), at }
    } else if (keyword === 'ARG' || keyword === 'ENV') {
      const [first = '', ...others] = words
      for (const pair of keyword === 'ENV' && !first.includes('=') ? [`${first}=${others.join(' ')}`] : words) {
        const [name = ''] = pair.split('=', 1)
        const value = pair.slice(name.length + 1)
        if (value !== '') known.set(name, expandKnownVariables(value, known))
        if (keyword === 'ARG') into.buildArguments.push({ text: name, at })
        else into.settings.push({ name, value, at, source: 'dockerfile' })
      }
    } else {
      const isInstall = /\binstall\b/.test(rest)
      readCommand(
        isInstall ? rest.replaceAll(/\$\{\w+\}|\$\w+/g, (name) => expandKnownVariables(name, known)) : rest,
        at,
        into,
      )
    }
  }
  if (stage.user !== undefined) into.users.push(stage.user)
}
