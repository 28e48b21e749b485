// Chooses the image of a workflow by the version of Node.js that the project names.

import { join } from 'node:path'
import { textOf } from '../project/generators/settings.ts'
import { foldersUpToRepository } from '../project/repository.ts'

export interface NodeImage {
  readonly image: string
  readonly major: number
  readonly note?: string
}

const usual = { image: 'node:26-trixie', major: 26 }
const codeNames: Readonly<Record<string, string>> = {
  hydrogen: '18',
  iron: '20',
  jod: '22',
  krypton: '24',
  lithium: '26',
}
const majorMin = 18
const trixieMajorMin = 24
/** Earlier minor versions have no image with Debian 12, whose curl and pip the jobs need. */
const minorMin: Readonly<Record<number, number>> = { 18: 17, 20: 4 }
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
  // The tag follows the releases, as the alias of nvm does.
  if (wanted.trim().toLowerCase() === 'lts/*') return { ...usual, image: 'node:lts-trixie' }
  const version = versionFor(wanted) ?? ''
  const [major = 0, minor = Infinity] = version.split('.').map(Number)
  const instead = (node: NodeImage): NodeImage => ({
    ...node,
    note: `the project names Node.js ${JSON.stringify(wanted)}, but the workflow uses the image ${node.image}`,
  })
  if (major < majorMin || major === 19) return instead(usual)
  if (minor < (minorMin[major] ?? 0)) return instead({ image: `node:${major}-bookworm`, major })
  if (version === `${usual.major}`) return usual
  return { image: `node:${version}-${major >= trixieMajorMin ? 'trixie' : 'bookworm'}`, major }
}

/** Reduces an alias of nvm, or the last alternative of a range, to a version. */
function versionFor(wanted: string): string | undefined {
  const text = wanted.split('||').at(-1)!.trim().toLowerCase()
  if (text === '*') return `${usual.major}`
  if (text.startsWith('lts/')) return new Map(Object.entries(codeNames)).get(text.slice(4))
  const least = /^(?:>=?|\^) *v?(\d+)/.exec(text)?.[1]
  if (least === undefined) return /^[=~]?v?(\d+(\.\d+){0,2})/.exec(text)?.[1]
  return /[<^]/.test(text) ? least : `${Math.max(Number(least), usual.major)}`
}
