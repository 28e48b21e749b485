// Takes Node.js from an official archive, whose hash must be in the SHASUMS256.txt beside it.

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../base/fault.ts'
import { type NodeRuntime, requireCurrent } from '../cli/commands/upgrade/node-runtime.ts'

const downloadMs = 600_000
const hint =
  'Put SHASUMS256.txt and node-VERSION-linux-ARCH.tar.gz from https://nodejs.org/dist into a folder, and run ' +
  `\`npm run release -- --node FOLDER\`. Or build only for this machine with --arch ${process.arch}.`

/** `source` is a folder or its URL. Unpacks the program and its licence into `work`. Fault tool/missing. */
export async function officialNode(source: string, arch: string, work: string): Promise<NodeRuntime> {
  const line = new RegExp(`^(\\w{64})  (node-v([\\d.]+)-linux-${arch})\\.tar\\.gz$`, 'm')
  const [, sum, name, version] = line.exec(`${await read(source, 'SHASUMS256.txt')}`) ?? []
  if (name === undefined)
    throw new Fault('tool/missing', `${source}/SHASUMS256.txt lists no archive for ${arch}`, { hint })
  const archive = await read(source, `${name}.tar.gz`)
  if (hash('sha256', archive) !== sum)
    throw new Fault('tool/missing', `${source}/${name}.tar.gz does not have the listed hash`, { hint })
  execFileSync('tar', ['-xz', '-C', work, `${name}/bin/node`, `${name}/LICENSE`], { input: archive })
  return requireCurrent({ program: join(work, name, 'bin', 'node'), version: version! })
}

async function read(source: string, name: string): Promise<Buffer> {
  const path = `${source.replace(/\/$/, '')}/${name}`
  try {
    if (!/^https?:/.test(path)) return await readFile(path)
    const response = await fetch(path, { signal: AbortSignal.timeout(downloadMs) })
    if (!response.ok) throw new Error(`status ${response.status}`)
    return Buffer.from(await response.arrayBuffer())
  } catch (cause) {
    throw new Fault('tool/missing', `${path} cannot be read: ${(cause as Error).message}`, { hint, cause })
  }
}
