// Fails unless package.json pins the newest Node.js of its major version. Operators cannot update the Node.js inside a
// release. `npm run release` and the nightly workflow `advisories` run this.

import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as v from 'valibot'
import packageJson from '../package.json' with { type: 'json' }
import { outdatedNode } from './newest-node.ts'

const timeoutMs = 120_000

function listVersions(name: string): string[] {
  // When the registry fails, npm answers from its cache, so each call gets an empty one.
  using cache = mkdtempDisposableSync(join(tmpdir(), 'inxt-npm-cache-'))
  const args = ['view', name, 'versions', '--json', '--cache', cache.path]
  const { status, stdout, stderr, error } = spawnSync('npm', args, { encoding: 'utf8', timeout: timeoutMs })
  if (status === 0) return v.parse(v.array(v.string()), [JSON.parse(stdout)].flat())
  throw new Error(`\`npm view ${name} versions\` failed:\n${error?.message ?? stderr.trim()}`)
}

function findObstacle(): string | undefined {
  try {
    return outdatedNode(packageJson.optionalDependencies, listVersions)
  } catch (error) {
    return `The npm registry did not confirm that the pinned Node.js is the newest. ${(error as Error).message}`
  }
}

const obstacle = findObstacle()
if (obstacle !== undefined) {
  console.error(obstacle)
  process.exit(1)
}
console.log('The pinned Node.js is the newest of its major version.')
