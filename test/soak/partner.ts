// Rule 20: a second team with one server keeps copies of the domains. Its name server is not in the parent zone, so
// the rules about visitors stay as strict as without it. The edges therefore always report the problem `partner`.

import type { Partner } from '../../services/partners/api.ts'
import { until } from '../harness/processes.ts'
import { lookUp } from '../harness/visitor.ts'
import { burnOnlyServer } from './fire.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { type NameServer, parentZone, suffix } from './network.ts'
import { createArgs } from './servers.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away, suffer } from './suffer.ts'
import { type Domain, staffPage } from './team.ts'

const partnerSuffix = `friend.${parentZone}`
/** With the TTL of 30 s, this makes a minute. */
const failoverMs = 30_000
const catchUpMs = 120_000

export class PartnerTeam {
  #server: Host | undefined
  #domains: readonly Domain[] = []
  /** The domains whose pages it served at the last check. */
  #mirrored: readonly Domain[] = []
  #recoveryKey = ''
  /** Date of the newest backup that the partner has listed. */
  #backupAt = 0

  readonly actions: Steps = {
    'back up at the partner': {
      weight: 1,
      run: async soak => {
        if (!this.#isUsable(soak)) return impossible
        await soak.insist(() => soak.on(soak.network.sequencer, `edge backup --partner ${partnerSuffix}`))
        if ((await this.#readKey(soak)) !== this.#recoveryKey)
          throw new Violation(34, 'the recovery key has changed')
        return this.#checkBackup(soak)
      },
    },
    'replace the recovery key': {
      weight: 1,
      run: async soak => {
        if (!this.#isUsable(soak)) return impossible
        const old = this.#recoveryKey
        this.#recoveryKey = await this.#readKey(soak, ' --replace')
        if (this.#recoveryKey === old) throw new Violation(34, 'the recovery key was not replaced')
        return this.#checkBackup(soak)
      },
    },
    'give the partner all domains': {
      weight: 2,
      run: async soak => {
        if (!this.#isUsable(soak)) return impossible
        await soak.insist(() =>
          soak.on(soak.network.sequencer, `partner add ${partnerSuffix} --all-domains --yes`),
        )
        if (!(await this.#partner(soak))?.hasAllDomains)
          throw new Violation(20, 'the partner gets no later domains')
        // A later domain that is only claimed would keep the partner from being current.
        return this.#add(soak, partnerSuffix)
      },
    },
    'block an address at a mirrored site': {
      weight: 1,
      run: async soak => {
        const site = this.#mirrored[0]?.site.name
        if (!this.#isUsable(soak) || site === undefined) return impossible
        const copy = async () => (await this.#partner(soak))?.copies.find(({ name }) => name === site)
        if ((await copy())?.state !== 'current') return impossible
        const words = `rule add ${site} block --address 192.0.2.66 --yes`
        const { id } = await soak.insist(() => soak.on<{ id: string }>(soak.network.sequencer, words))
        const reason = (await copy())?.reason
        if (reason?.startsWith('it has rules'))
          throw new Violation(20, `${site} has left the partner: ${reason}`)
        return soak.insist(() => soak.on(soak.network.sequencer, `rule remove ${site} ${id} --yes`))
      },
    },
    'end the partnership, and begin another': {
      weight: 1,
      run: async soak => {
        if (!this.#isUsable(soak)) return impossible
        const sides = [
          () => soak.on(this.#host, `partner remove ${suffix} --yes`),
          () => soak.on(soak.network.sequencer, `partner remove ${partnerSuffix} --yes`),
        ]
        if (soak.chance(0.5)) sides.reverse()
        await soak.insist(sides[0]!)
        const hasLeft = async () => (await this.#partner(soak)) === undefined || undefined
        await within(catchUpMs, 'the team learns of the end', hasLeft)
        await within(failoverMs, 'the partner refuses the domains', async () => {
          const answers = this.#domains.map(({ name }) => lookUp(this.#host.address, name, 'A'))
          return (await Promise.allSettled(answers)).every(({ status }) => status === 'rejected') || undefined
        })
        await soak.insist(sides[1]!)
        return this.#begin(soak)
      },
    },
  }

  readonly faults: Steps = {
    // It explains no error: no command may fail because of a partner.
    'power cut of the partner': alone(3, soak =>
      suffer(soak, 'the partner loses power', { codes: [], hosts: [] }, async () => {
        await this.#host.cutPower()
        return () => this.#host.boot()
      }),
    ),
    'only the partner runs': alone(3, async soak => {
      const { edges } = soak.network
      await soak.check('some')
      soak.log('all servers lose power, and stay off until the partner answers alone')
      const end = soak.troubles.begin(away(...edges))
      await Promise.all(edges.map(edge => edge.cutPower()))
      await within(failoverMs, 'the partner answers alone', () => this.#requireAnswers(soak, true))
      await Promise.all(edges.map(edge => edge.boot()))
      await Promise.any(edges.map(edge => edge.untilReady()))
      end()
    }),
    'the only server burns': alone(4, async soak =>
      soak.network.edges.length > 1
        ? impossible
        : burnOnlyServer(soak, {
            suffix: partnerSuffix,
            address: this.#host.address,
            recoveryKey: this.#recoveryKey,
            share: (...zones) => this.#add(soak, partnerSuffix, zones),
          }),
    ),
  }

  async start(soak: Soak): Promise<void> {
    const { network } = soak
    const server = network.spares.pop()!
    await server.install()
    await soak.insist(() => soak.on(server, createArgs(network, partnerSuffix)))
    const { servers } = await soak.insist(() =>
      soak.on<{ servers: NameServer[] }>(server, 'network delegation'),
    )
    await network.delegate(partnerSuffix, servers)
    this.#server = server
    // The site of the first domain may have a password or functions.
    await soak.act('connect a domain')
    await this.#begin(soak)
    soak.furtherChecks.push(() => this.#check(soak))
    for (const name of Object.keys(this.actions)) {
      await soak.check('some')
      await soak.act(name)
    }
  }

  get #host(): Host {
    return this.#server!
  }

  #isUsable(soak: Soak): boolean {
    return this.#server?.isOn === true && soak.isBetweenFaults && soak.troubles.recent.length === 0
  }

  async #begin(soak: Soak): Promise<void> {
    const invite = () => soak.on<{ invitation: string }>(this.#host, 'partner invite')
    await this.#add(soak, (await soak.insist(invite)).invitation)
    this.#recoveryKey = await this.#readKey(soak)
    this.#backupAt = 0
  }

  async #readKey(soak: Soak, options = ''): Promise<string> {
    const read = () =>
      soak.on<{ recoveryKey: string }>(soak.network.sequencer, `partner key ${partnerSuffix}${options}`)
    return (await soak.insist(read)).recoveryKey
  }

  async #checkBackup(soak: Soak): Promise<void> {
    const createdAt = await until('the partner has the last backup', catchUpMs, async () => {
      const { backup } = (await this.#partner(soak))!
      if ((backup?.createdAt ?? -1) >= this.#backupAt) return backup?.createdAt
      throw new Error(JSON.stringify(backup))
    }).catch(({ message }: Error) => Promise.reject(new Violation(34, message)))
    // A backup from a clock that was ahead is followed by one with the true date.
    if (createdAt <= Date.now()) this.#backupAt = createdAt
  }

  async #add(soak: Soak, partner: string, zones: readonly string[] = []): Promise<void> {
    const domains = [...soak.team.domains]
    const options = [...domains.map(({ name }) => name), ...zones].map(name => `--domain ${name}`).join(' ')
    await soak.insist(() => soak.on(soak.network.sequencer, `partner add ${partner} ${options} --yes`))
    this.#domains = domains
  }

  /** Returns the partnership that has not ended. */
  async #partner({ network }: Soak): Promise<Partner | undefined> {
    const { stdout } = await network.sequencer.run('inxt partner list --json')
    const { partners }: { partners: Partner[] } = JSON.parse(stdout)
    return partners.find(({ state }) => state !== 'ended')
  }

  async #check(soak: Soak): Promise<void> {
    if (!this.#host.isOn) return
    await within(catchUpMs, 'the partner is current', async () => {
      const { state, copies, problems } = (await this.#partner(soak))!
      if (state !== 'current') throw new Error(`it is ${state}: ${problems.join('; ')}`)
      const current = copies.filter(copy => copy.kind === 'site' && copy.state === 'current')
      this.#mirrored = this.#domains.filter(({ site }) => current.some(({ name }) => name === site.name))
      return this.#requireAnswers(soak)
    })
    await this.#checkBackup(soak)
    for (const { name, site } of this.#domains) {
      const page = await soak.browser
        .load(this.#host.address, name, `/${staffPage.file}`)
        .catch(() => undefined)
      const atHome = await soak.browser.load(soak.network.sequencer.address, name, `/${staffPage.file}`)
      if (page?.status === 200 && atHome.status !== 200)
        throw new Violation(20, `the partner serves the protected page of ${site.name}`)
      if (site.kind === 'app' && this.#mirrored.some(domain => domain.site === site))
        throw new Violation(20, `the partner mirrors ${site.name}, which has functions`)
    }
  }

  async #requireAnswers({ team }: Soak, isAlone = false): Promise<true> {
    const { address } = this.#host
    for (const domain of this.#domains) {
      const isMirrored = this.#mirrored.includes(domain)
      const addresses = await lookUp(address, domain.name, 'A')
      if (
        isMirrored && isAlone
          ? `${addresses}` !== address
          : addresses.length === 0 || addresses.includes(address)
      )
        throw new Error(`it names ${addresses} for ${domain.name}`)
      const record = team.record(domain, 'a')
      const text = await record.read(address)
      if (!record.possible.has(text)) throw new Error(`${record.name} is ${text} there`)
      const version = isMirrored ? await team.readHost(address, domain.name, domain.site.kind) : undefined
      if (version !== undefined && !domain.site.live.possible.has(version))
        throw new Error(`it serves ${version} for ${domain.name}`)
    }
    return true
  }
}

/** The only server of a team has lost its disk, and with it perhaps the record of the last copies that it sent. */
export function discardNewerCopies(soak: Soak): void {
  const discard = () => soak.on(soak.network.sequencer, `partner take ${partnerSuffix} --discard --yes`)
  soak.later(async () => void (await soak.insist(discard)))
}

/** Backups pause after a restore from a file that is older than the state at the partner. */
export function resumeBackups(soak: Soak): void {
  const backUp = () => soak.on(soak.network.sequencer, `edge backup --partner ${partnerSuffix}`)
  soak.later(async () => void (await soak.insist(backUp)), 'partner')
}

function within(ms: number, what: string, probe: () => Promise<true | undefined>): Promise<true> {
  return until(what, ms, probe).catch(({ message }: Error) => Promise.reject(new Violation(20, message)))
}
