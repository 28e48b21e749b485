// `npm run load -- KIND`: measures INXT under load, mostly beside other programs.
//
// Each kind has a file of its own, which describes its flags. `world` measures networks across continents,
// `pages`, `edge`, `rest` and `steady` an edge, `dns` and `http` the servers of `inxt serve`, and `household` the
// local resolver.

import { existsSync } from 'node:fs'
import { join } from 'node:path'

const kind = process.argv[2] ?? ''
const file = join(import.meta.dirname, `${kind}-load.ts`)
if (/^[a-z]+$/.test(kind) && existsSync(file)) await import(file)
else {
  console.error(
    'usage: npm run load -- world|pages|edge|rest|steady|publish|growth|dashboard|dns|http|household [--json]',
  )
  process.exitCode = 2
}
