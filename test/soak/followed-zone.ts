// Rule 36: a validating Unbound and a Knot secondary follow a signed zone. The partner is one of its name servers.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { dig, digShort } from '../e2e/tools.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, ran, startProcess, until } from '../harness/processes.ts'
import { lookUp } from '../harness/visitor.ts'
import type { Outcome } from './commands.ts'
import { type Fact, Violation } from './model.ts'
import { type NameServer, parentZone, ttlS, unboundSettings, visitors } from './network.ts'
import type { Soak } from './soak.ts'

/** Knot has port 53 of this address, and Unbound the other one. */
const address = visitors.at(-1)!
const resolverPort = 5353
/** A partner takes over within this time. */
const silenceMs = 60_000
const followingMs = 60_000

export class FollowedZone {
  readonly name: string
  /** The text at its label `note`. */
  readonly note: Fact
  readonly #soak: Soak
  readonly #stack: AsyncDisposableStack
  readonly #primaries: string[] = []
  #folder = ''
  #key = ''

  constructor(soak: Soak, stack: AsyncDisposableStack) {
    this.#soak = soak
    this.#stack = stack
    this.name = `${soak.unique('followed')}.${parentZone}`
    this.note = soak.team.fact(`the record note.${this.name}`, server => this.#read(server))
  }

  /** The zone is not signed yet. */
  async add(partner: NameServer): Promise<void> {
    const { domains } = await this.#run<{ domains: { servers: NameServer[] }[] }>(
      `domain add ${this.name} --unsigned --yes`,
    )
    await this.#soak.network.delegate(this.name, [...domains[0]!.servers, partner])
    await this.nameServerInSpf()
    await this.#soak.insist(() => this.change())
  }

  /** Signs the zone, and starts its followers. */
  async sign(): Promise<void> {
    const { network } = this.#soak
    this.#folder = await temporaryFolder('followers', this.#stack)
    const { ds } = await this.#run<{ ds: string[] }>(`domain dns sign ${this.name}`)
    await this.#run(`key dns add ${this.name} second --read-only --out ${this.name}.key`)
    this.#key = (await network.sequencer.run(`cat ${this.name}.key`)).stdout
    await this.#run(`domain dns secondary add ${this.name} ${address} --key-name second`)
    const unbound = [
      `server:\ninterface: ${address}@${resolverPort}\naccess-control: 0.0.0.0/0 allow\ndo-ip6: no`,
      `username: ""\nchroot: ""\npidfile: ""\nuse-syslog: no\noutgoing-interface: ${address}`,
      `trust-anchor: "${this.name}. DS ${/\d+ \d+ \d+ \w+$/.exec(ds[0]!)}"`,
      ...unboundSettings,
      `stub-zone:\nname: ${parentZone}\nstub-addr: ${network.world.root}\n`,
    ]
    this.#start('unbound', '-d', '-c', this.#write('unbound.conf', unbound.join('\n')))
    this.#start('knotd', '-c', this.#configureKnot())
    await this.requireFollowed()
  }

  change(): Promise<Outcome> {
    const [soak, text] = [this.#soak, this.#soak.unique('text')]
    const words = `domain dns set ${this.name} note TXT ${text} --ttl ${ttlS}`
    return this.note.change(text, () => soak.as(soak.team.administrators[0]!, words))
  }

  async nameServerInSpf(): Promise<void> {
    await this.#run(
      `domain dns set ${this.name} @ TXT 'v=spf1 ip4:${this.#soak.network.sequencer.address} -all'`,
    )
  }

  /** Knot keeps the former address too, so it would notice a server that answers there. */
  async addPrimary(): Promise<void> {
    const file = this.#configureKnot()
    for (const action of ['reload', 'zone-refresh'])
      outputOf(await ran('knotc', ['-c', file, action]), action)
  }

  async requireFollowed(): Promise<void> {
    const edge = this.#soak.network.sequencer.address
    const stateAt = async (server: string) =>
      `${await this.#read(server)} in ${await digShort(server, 53, this.name, 'SOA')}`
    await until(`Knot and Unbound follow ${this.name}`, followingMs, async () => {
      const [atEdge, atKnot] = [await stateAt(edge), await stateAt(address)]
      if (atKnot !== atEdge) throw new Error(`the edge has ${atEdge}, and Knot ${atKnot}`)
      const validated = await this.#validate()
      if (!atEdge.startsWith(`${validated} `))
        throw new Error(`the edge has ${atEdge}, and Unbound ${validated}`)
      return true
    }).catch(({ message }: Error) => Promise.reject(new Violation(36, message)))
  }

  /** Unbound must keep validating values that the zone has had. */
  async watch(signal: AbortSignal): Promise<void> {
    for (let lastAt = performance.now(); !signal.aborted; await delay(1000, signal)) {
      const found = await this.#validate()
      if (this.note.everPossible.has(found)) {
        lastAt = performance.now()
        this.#soak.count('validated answers')
      } else if (performance.now() - lastAt > silenceMs)
        throw new Violation(36, `Unbound has validated nothing of ${this.name} for a minute: ${found}`)
      else this.#soak.log(`  Unbound has ${found} for ${this.name}`)
    }
  }

  async release(): Promise<void> {
    this.#soak.team.facts.delete(this.note.name)
    await this.#run(`domain release ${this.name} --yes`)
    await this.#soak.network.delegate(this.name, [])
  }

  async #read(server: string): Promise<string> {
    return (await lookUp(server, `note.${this.name}`, 'TXT')).join()
  }

  async #validate(): Promise<string> {
    const { stdout } = await dig(address, resolverPort, `note.${this.name}`, 'TXT')
    const [, text] = /flags:[^;]* ad;.*\sTXT\s+"(\w+)"/s.exec(stdout) ?? []
    return text ?? `no validated answer (${/status: (\w+)/.exec(stdout)?.[1] ?? 'silence'})`
  }

  /** Runs on the server, because the key of a secondary would end with the member who made it. */
  #run<T>(words: string): Promise<T> {
    const soak = this.#soak
    return soak.insist(() => soak.on<T>(soak.network.sequencer, words))
  }

  #configureKnot(): string {
    const [, id, algorithm, secret] = /key "(.+?)".*algorithm (\S+);.*secret "(.+?)"/s.exec(this.#key)!
    this.#primaries.unshift(this.#soak.network.sequencer.address)
    return this.#write(
      'knot.conf',
      `server:
    listen: ${address}@53
    rundir: "${this.#folder}"
    user: root
database:
    storage: "${this.#folder}"
key:
  - id: ${id}
    algorithm: ${algorithm}
    secret: ${secret}
remote:
  - id: edges
    address: [${this.#primaries}]
    via: ${address}
    key: ${id}
acl:
  - id: edges
    remote: edges
    action: notify
zone:
  - domain: ${this.name}
    storage: "${this.#folder}"
    master: edges
    acl: edges
    dnssec-validation: on
`,
    )
  }

  #write(name: string, text: string): string {
    writeFileSync(join(this.#folder, name), text)
    return join(this.#folder, name)
  }

  #start(...words: string[]): void {
    const started = startProcess(words, { stopSignal: 'SIGKILL' })
    this.#stack.defer(async () => void (await started.stop()))
  }
}
