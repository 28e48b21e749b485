// The only server of a private network and its one member, both with the installed package and default limits.

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Ran, ran, until } from '../e2e/devnet.ts'
import type { MemoryGroup } from './memory-group.ts'

export const address = '203.0.113.1'
export const domain = 'cdn.example.org'
/** Stands in for the root name servers, which the test's network cannot reach. */
export const roots = '203.0.113.9'

export class Server {
  readonly #folder: string
  readonly #prefix: string
  #edge: ChildProcess | undefined

  /** `prefix` is the folder of the installed package. */
  constructor(folder: string, prefix: string) {
    this.#folder = folder
    this.#prefix = prefix
    for (const one of [address, roots]) execFileSync('ip', ['address', 'replace', `${one}/32`, 'dev', 'lo'])
  }

  log(): Promise<string> {
    return readFile(join(this.#folder, 'edge.log'), 'utf8')
  }

  /** Creates the network at the first call, and continues it at later ones. */
  async start(group: MemoryGroup): Promise<void> {
    const line =
      `network create --domain ${domain} --authority none --foreground --data edge --as edge ` +
      `--address ${address} --listen ${address} --set domains.roots=${roots}`
    await using log = await open(join(this.#folder, 'edge.log'), 'w')
    this.#edge = spawn(...group.inside(['env', ...this.#command('operator', line)]), {
      cwd: this.#folder,
      stdio: ['ignore', log.fd, log.fd],
    })
    await until(
      'the edge serves',
      240_000,
      async () => (await this.log()).includes('edge serves') || undefined,
    )
  }

  async addMember(): Promise<void> {
    const invitation = await until(
      'an invitation',
      60_000,
      async () => (await this.log()).match(/inxt1_[\w-]+/g)?.[1],
    )
    await this.asMember(`network join ${invitation} --as ada`)
  }

  async stop(): Promise<void> {
    assert.ok(this.#edge!.kill('SIGTERM'), 'the edge has ended by itself')
    assert.deepEqual(await once(this.#edge!, 'exit'), [0, null])
  }

  async asMember(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.run('member', line)
    assert.equal(code, 0, `inxt ${line}\n${stdout}${stderr}`)
    return stdout
  }

  run(user: 'operator' | 'member', line: string): Promise<Ran> {
    return ran('env', this.#command(user, line), { cwd: this.#folder })
  }

  #command(user: string, line: string): string[] {
    const variables = [`HOME=${join(this.#folder, user)}`, `PATH=${this.#prefix}/bin:/usr/sbin:/usr/bin:/bin`]
    return ['-i', ...variables, join(this.#prefix, 'node_modules/.bin/inxt'), ...line.split(' ')]
  }
}
