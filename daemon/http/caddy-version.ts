// The oldest Caddy that may face the Internet for HTTP/3.

import { execFile } from 'node:child_process'
import { stat } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import semverLt from 'semver/functions/lt.js'
import { printableText } from '../../base/text/printable-text.ts'

/** The first release with quic-go 0.59.1, which fixes CVE-2026-40898 (go.mod of Caddy's tags v2.11.2 and v2.11.3). */
const versionMin = '2.11.3'
const timeoutMs = 30_000
/** The files of settings are checked regularly, and starting Caddy is not cheap. */
let last: { readonly file: string; readonly output: string } | undefined

/** Returns why the program must not serve HTTP/3, or undefined if it may. */
export async function faultOfCaddy(program: string): Promise<string | undefined> {
  const output = await askVersion(program).catch(({ message }: Error) => ` ${message}`)
  const [, version] = /^v?(\d+\.\d+\.\d+)/.exec(output) ?? []
  const needed = `HTTP/3 needs Caddy ${versionMin} or later, because of the vulnerability CVE-2026-40898 in QUIC`
  if (version === undefined)
    return `${program}: shows no version (${printableText(output.trim().slice(0, 100))}); ${needed}`
  return semverLt(version, versionMin, true) ? `${program}: has version ${version}; ${needed}` : undefined
}

async function askVersion(program: string): Promise<string> {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  const paths = program.includes('/') ? [program] : folders.map(folder => join(folder, program))
  const stats = await Promise.all(paths.map(path => stat(path).catch(() => undefined)))
  const file = `${program} ${stats.map(one => [one?.size, one?.ctimeMs])}`
  if (last?.file !== file) {
    const options = { timeout: timeoutMs, maxBuffer: 4096, killSignal: 'SIGKILL' as const }
    const { stdout } = await promisify(execFile)(program, ['version'], options)
    last = { file, output: stdout }
  }
  return last.output
}
