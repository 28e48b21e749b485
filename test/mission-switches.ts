// Lets the suite `mission` switch a mechanism off in running edges. Node.js loads this file before an edge's build.
//
// While the folder INXT_SWITCHES has a file with the name of a mechanism, one function of the edge is replaced.

import { registerHooks } from 'node:module'
import { join } from 'node:path'

/** Source file, function or method, and its replacement, which may call `real`. */
const replacements = {
  names: ['services/names/fetch-names.ts', 'fetchNames', 'async () => new Map()'],
  coordinates: ['resolver/selection/distance-bands.ts', 'bandOf', '() => 0'],
  'nearest holder': [
    'services/content/find-providers.ts',
    'providerOf',
    // Large enough to outweigh the speed that the edge has measured for each holder.
    'edge => real(edge, 2000 * Math.random())',
  ],
  reputation: ['services/reputation/edge-scores.ts', 'shareOf', '() => 1'],
  exclusion: [
    'overlay/reputation/own-experience.ts',
    'LocalEvidence.prototype.hasSentWrongData',
    '() => false',
  ],
  gossip: ['services/live-edges.ts', 'liveEdges', 'registered => registered.map(withPeer)'],
} as const

export type Mechanism = keyof typeof replacements

function switchesFor(bundle: string, folder: string): string[] {
  return Object.entries(replacements).flatMap(([mechanism, [file, name, replacement]]) => {
    const start = bundle.lastIndexOf(`\n// ${file}\n`)
    if (start < 0) return []
    // The bundler numbers functions of the same name.
    const bundled = name.includes('.')
      ? name
      : new RegExp(`function (${name}\\d*)\\(`).exec(bundle.slice(start))?.[1]
    if (bundled === undefined) throw new Error(`${file} no longer has the function ${name}`)
    const isOff = `process.getBuiltinModule('node:fs').existsSync(${JSON.stringify(join(folder, mechanism))})`
    return `${bundled} = (real => function (...input) {
      return (${isOff} ? ${replacement} : real).apply(this, input)
    })(${bundled});`
  })
}

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    if (loaded.format !== 'module' || !url.includes('/dist/')) return loaded
    const bundle = `${loaded.source}`
    return { ...loaded, source: [bundle, ...switchesFor(bundle, process.env['INXT_SWITCHES']!)].join('\n') }
  },
})
