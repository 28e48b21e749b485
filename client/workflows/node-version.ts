// Chooses the image of a workflow by the version of Node.js that the project names, if inxt runs on that.

import { join } from 'node:path'
import { textOf } from '../project/generators/settings.ts'
import { foldersUpToRepository } from '../project/repository.ts'

export interface NodeImage {
  readonly image: string
  readonly note?: string
}

const majorMin = 26
const usual = { image: `node:${majorMin}-trixie` }
/** Aliases of nvm. `lts/*` follows the releases, as the tag `lts` does. */
const aliases = new Map([
  ['*', `${majorMin}`],
  ['lts/*', 'lts'],
  ['lts/lithium', '26'],
])
const sources = [
  ['.nvmrc', /^\s*([^\s#]+)/m],
  ['.node-version', /^\s*([^\s#]+)/m],
  ['.tool-versions', /^node(?:js)? +(\S+)/m],
  ['package.json', /"volta"\s*:\s*\{[^}]*"node"\s*:\s*"([^"]+)/],
  ['package.json', /"engines"\s*:\s*\{[^}]*"node"\s*:\s*"([^"]+)/],
] as const

/** `ofHost` is NODE_VERSION in the configuration of another host. */
export function nodeImageFor(base: string, ofHost: string | undefined): NodeImage {
  const named = sources.flatMap(([file, pattern]) =>
    foldersUpToRepository(base).flatMap(folder => pattern.exec(textOf(join(folder, file)))?.[1] ?? []),
  )
  const wanted = ofHost ?? named[0]
  if (wanted === undefined) return usual
  const version = versionFor(wanted) ?? ''
  if (version === 'lts' || Number.parseInt(version, 10) >= majorMin)
    return { image: `node:${version}-trixie` }
  const why = `the project names Node.js ${JSON.stringify(wanted)}, but inxt needs ${majorMin}`
  return { ...usual, note: `${why}, so the workflow uses the image ${usual.image}` }
}

/** Reduces an alias of nvm, or the last alternative of a range, to a version. */
function versionFor(wanted: string): string | undefined {
  const text = wanted.split('||').at(-1)!.trim().toLowerCase()
  if (aliases.has(text)) return aliases.get(text)
  const least = /^(?:>=?|\^) *v?(\d+)/.exec(text)?.[1]
  if (least === undefined) return /^[=~]?v?(\d+(\.\d+){0,2})/.exec(text)?.[1]
  return /[<^]/.test(text) ? least : `${Math.max(Number(least), majorMin)}`
}
