// The only server of a private network and its one member, both with the installed package and default limits.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { invitationFor, type Launch, runInxt, startPrivateEdge } from '../harness/launcher.ts'
import { outputOf, type Ran, type Started, stopProcess } from '../harness/processes.ts'
import type { MemoryGroup } from './memory-group.ts'

export const address = '203.0.113.1'
export const domain = 'cdn.example.org'
/** Stands in for the root name servers, which the test's network cannot reach. */
export const roots = '203.0.113.9'

export class Server {
  readonly #folder: string
  readonly #prefix: string
  #edge: Started | undefined

  /** `prefix` is the folder of the installed package. */
  constructor(folder: string, prefix: string) {
    this.#folder = folder
    this.#prefix = prefix
    for (const one of [address, roots]) execFileSync('ip', ['address', 'replace', `${one}/32`, 'dev', 'lo'])
  }

  log(): string {
    return this.#edge?.output() ?? ''
  }

  /** Creates the network at the first call, and continues it at later ones. */
  async start(group: MemoryGroup): Promise<void> {
    const command = `network create --domain ${domain} --authority none --as edge`
    const launch = this.#launch('operator', group.inside)
    this.#edge = await startPrivateEdge(command, {
      ...launch,
      address,
      data: 'edge',
      set: [`domains.roots=${roots}`],
    })
  }

  async addMember(): Promise<void> {
    await this.asMember(`network join ${await invitationFor('publisher', this.#edge!)} --as ada`)
  }

  async stop(): Promise<void> {
    assert.equal(this.#edge!.child.exitCode, null, 'the edge has ended by itself')
    assert.equal(await stopProcess(this.#edge!.child), 0)
  }

  async asMember(line: string): Promise<string> {
    return outputOf(await this.run('member', line), line)
  }

  run(user: 'operator' | 'member', line: string): Promise<Ran> {
    return runInxt(line.split(' '), this.#launch(user))
  }

  #launch(user: string, prefix: readonly string[] = []): Launch {
    const variables = [`HOME=${join(this.#folder, user)}`, `PATH=${this.#prefix}/bin:/usr/sbin:/usr/bin:/bin`]
    const program = join(this.#prefix, 'node_modules/.bin/inxt')
    return { program, inside: [...prefix, 'env', '-i', ...variables], cwd: this.#folder }
  }
}
