// The Node.js inside a release.

import { existsSync } from 'node:fs'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import packageJson from '../../../package.json' with { type: 'json' }
import { runProgram } from './run-program.ts'

export interface NodeRuntime {
  readonly program: string
  readonly version: string
}

/** Relative to the folder of a release. */
export const nodePath = 'node/bin/node'
const majorMin = Number(packageJson.engines.node.replace('>=', ''))
const officialHint = `Install Node.js ${majorMin} from https://nodejs.org/en/download, or use an archive of inxt.`

/** Describes the Node.js that `command` starts. Fault tool/missing unless a release can contain it. */
export async function installedNode(command: string): Promise<NodeRuntime> {
  const facts = 'JSON.stringify([process.execPath, process.versions.node, process.config.variables])'
  const [program, version, build] = JSON.parse(await runProgram([command, '--print', facts]))
  if (Object.keys(build).some(name => name.startsWith('node_shared') && build[name] === true))
    throw new Fault('tool/missing', `${program} is not an official build of Node.js`, {
      meaning: 'A copy of it would stop working when the system replaces the libraries that it loads.',
      hint: officialHint,
    })
  return requireCurrent({ program, version })
}

export function requireCurrent(node: NodeRuntime): NodeRuntime {
  if (Number.parseInt(node.version, 10) >= majorMin) return node
  const what = `inxt needs Node.js ${majorMin} or newer, but ${node.program} is Node.js ${node.version}`
  throw new Fault('tool/missing', what, { hint: officialHint })
}

export async function addNode({ program, version }: NodeRuntime, release: string): Promise<void> {
  const copy = join(release, nodePath)
  await mkdir(dirname(copy), { recursive: true })
  await copyFile(program, copy)
  const [licence, target] = [join(program, '../../LICENSE'), join(copy, '../../LICENSE')]
  // Official archives have the licence there, but some installers leave it out.
  if (existsSync(licence)) await copyFile(licence, target)
  else await writeFile(target, `See https://github.com/nodejs/node/blob/v${version}/LICENSE\n`)
}
