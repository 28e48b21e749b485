// Makes a member for each role, some devices, and a key for each scope and state, with the commands of the manual.

import { globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fromHex } from '../../base/bytes.ts'
import { newPrivateKey } from '../../registry-contract/built-in/io/testing-network.ts'
import { keyScopes } from '../../registry-contract/names/team-change.ts'
import { formatKeyToken, readKeyToken } from '../../registry-contract/signed/key-token.ts'
import { type CommandProcess, startCommandProcess } from '../e2e/command-process.ts'
import type { TeamNetwork } from '../e2e/team-network.ts'
import { outputOf, type Ran, until } from '../harness/processes.ts'
import type { Right } from './table.ts'

export interface Caller {
  readonly name: string
  /** For a member, derived from the member's key, for the protocols that take tokens. */
  readonly token: string
  readonly isMember: boolean
  /** Content of a key file for nsupdate. */
  readonly tsig?: string | undefined
  /** Returns what the table says. */
  has(right: Right): boolean
}

const sites = '--site shop --site spare'
const never = (): boolean => false

export class Callers implements Disposable {
  readonly all: Caller[] = []
  readonly #network: TeamNetwork
  readonly #commands: CommandProcess

  constructor(network: TeamNetwork) {
    this.#network = network
    process.chdir(network.folder)
    this.#commands = startCommandProcess()
  }

  /** A person is a name. Each program has the same folder of settings. */
  run(who: Caller | string, line: string): Promise<Ran> {
    const person = typeof who === 'string' ? who : who.isMember ? who.name : 'program'
    const folder = join(this.#network.folder, person)
    const key = typeof who === 'string' || who.isMember ? {} : { INXT_KEY: who.token }
    return this.#commands.run(line.split(' '), { XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder, ...key })
  }

  async json<T>(who: Caller | string, line: string): Promise<T> {
    return JSON.parse(outputOf(await this.run(who, `${line} --json`), line))
  }

  async invite(name: string, role: string): Promise<void> {
    const line = `network invite ${role} --data ${this.#network.edges[0]!.data}`
    const { invitation } = await this.json<{ invitation: string }>('server', line)
    await this.json(name, `network join ${invitation} --as ${name}`)
  }

  /** The member `founder` must have published the sites, and is removed. */
  async make(): Promise<void> {
    const ofRole = (role: 'publisher' | 'viewer') => (right: Right) => right.roles.includes(role)
    await this.#member('administrator', 'administrator', right => right.roles.includes('administrator'))
    await this.#member('publisher', 'publisher', ofRole('publisher'))
    await this.#member('publisher-of-the-site', `publisher ${sites}`, ofRole('publisher'))
    await this.#member('publisher-of-another-site', 'publisher --site blog', never)
    await this.#member('viewer', 'viewer', ofRole('viewer'))
    await this.#member('viewer-of-another-site', 'viewer --site blog', never)
    await this.#member('demoted', 'publisher', ofRole('viewer'))
    await this.#device('publisher-of-the-site', 'device', ofRole('publisher'))
    await this.#device('administrator', 'revoked-device', never)
    await this.#device('demoted', 'device-of-a-demoted-member', ofRole('viewer'))
    await this.#device('founder', 'device-of-a-removed-member', never)
    for (const scope of keyScopes)
      await this.#key('publisher', `scope-${scope}`, `${sites} --scope ${scope}`, ({ scopes }) =>
        scopes.includes(scope),
      )
    const all = `--scope ${keyScopes}`
    const expiresAt = await this.#key('publisher', 'expired', `${sites} ${all} --expires 10s`, never)
    await this.#key('publisher', 'of-another-site', `--site blog ${all}`, never)
    await this.#key('publisher', 'revoked', `${sites} ${all}`, never)
    await this.#key('founder', 'of-a-removed-member', `${sites} ${all}`, never)
    await this.#key('demoted', 'of-a-demoted-member', `${sites} ${all}`, ofRole('viewer'))
    this.all.push(
      { name: 'founder', token: await this.#tokenOf('founder'), isMember: true, has: never },
      { name: 'stranger', token: this.#token(newPrivateKey()), isMember: false, has: never },
    )
    await this.json('publisher', 'key revoke revoked --yes')
    await this.json('administrator', 'network device revoke revoked-device')
    await this.json('administrator', 'network role demoted viewer')
    await this.json('administrator', 'network remove founder --yes')
    await until('the key has expired', 20_000, async () => Date.now() > expiresAt! || undefined)
  }

  /** Replaces the sites' current deploy key. */
  async deployKey(hasScopes: boolean): Promise<Caller> {
    const name = hasScopes ? 'deploy-key-with-scopes' : 'deploy-key'
    const scopes = hasScopes ? 'all' : 'publish'
    for (const site of ['shop', 'spare'])
      await this.json('administrator', `key deploy new ${site} --out ${name}.json --scope ${scopes} --yes`)
    const token = await this.#tokenIn(join(this.#network.folder, `${name}.json`))
    const has = ({ deployKey }: Right): boolean => deployKey === 'yes' || (hasScopes && deployKey === 'scope')
    return { name, token, isMember: false, has }
  }

  [Symbol.dispose](): void {
    this.#commands.stop()
  }

  async #member(name: string, role: string, has: Caller['has']): Promise<void> {
    await this.invite(name, role)
    this.all.push({ name, token: await this.#tokenOf(name), isMember: true, has })
  }

  async #device(member: string, name: string, has: Caller['has']): Promise<void> {
    const { link } = await this.json<{ link: string }>(member, 'network device link')
    await this.json(name, `network join ${link} --as ${name}`)
    this.all.push({ name, token: await this.#tokenOf(name), isMember: true, has })
  }

  async #key(maker: string, name: string, options: string, has: Caller['has']): Promise<number | undefined> {
    type Made = { token: string; untilAt?: number; tsig?: { fileText: string } }
    const { token, untilAt, tsig } = await this.json<Made>(maker, `key new ${name} ${options} --yes`)
    this.all.push({ name: `key-${name}`, token, isMember: false, tsig: tsig?.fileText, has })
    return untilAt
  }

  #tokenOf(person: string): Promise<string> {
    return this.#tokenIn(globSync(join(this.#network.folder, person, 'inxt/members/*'))[0]!)
  }

  async #tokenIn(file: string): Promise<string> {
    return this.#token(JSON.parse(await readFile(file, 'utf8')).privateKey)
  }

  #token(privateKey: string): string {
    const made = this.all.find(({ isMember }) => !isMember)
    return formatKeyToken(fromHex(privateKey)!, this.#network.suffix, made && readKeyToken(made.token)!.edges)
  }
}
