// Answers a second over UDP beside other name servers: `npm run load -- dns` with one case.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

const file = join(import.meta.dirname, 'load.ts')
const words = [file, 'dns', '--case', 'udp', ...process.argv.slice(2)]
process.exitCode = spawnSync(process.execPath, words, { stdio: 'inherit' }).status ?? 1
