// What people do. An action runs commands, and tells the model what they change. It may meet any fault.

import { join } from 'node:path'
import type { Migrations } from '../../services/key-value/api/database-options.ts'
import { pageText } from '../harness/visitor.ts'
import type { Outcome } from './commands.ts'
import type { Host } from './host.ts'
import { absent } from './model.ts'
import { type NameServer, parentZone, suffix } from './network.ts'
import type { Actor } from './people.ts'
import { privateKeyOf } from './private-key.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { type Domain, hostOf, readVersion, type Site, writeVersion, type Zone } from './team.ts'

/** The default of two minutes would leave little time for anything else. */
const patience = '--timeout 25'
const [largeSitesMax, domainsMax] = [8, 3]
const pagesAtOnce = 10
export const recordLabels = ['a', 'b', 'c']

export const actions: Steps = {
  'publish a new site': {
    weight: 3,
    async run(soak) {
      const { team } = soak
      if ((soak.counts.get('publish a new site') ?? 0) >= largeSitesMax) return impossible
      const isApp = team.sitesOf('app').length === 0 || (team.sitesOf('files').length > 0 && soak.chance(0.3))
      const site = team.addSite(isApp ? 'app' : 'files')
      const member = soak.pick(team.active.filter(({ role }) => role !== 'viewer'))!
      await publish(soak, site, member)
      // A publisher of named sites gets those that it registers.
      if (member.sites !== 'all' && site.versions.length > 0) member.sites = [...member.sites, site.name]
      return undefined
    },
  },
  publish: forSite(8, ['files', 'app'], publish),
  'publish many pages': {
    weight: 2,
    run: async soak => (soak.isBetweenFaults ? publishPages(soak, pagesAtOnce, 0) : impossible),
  },
  preview: forSite(3, ['files'], async (soak, site) => {
    const [version, folder] = newVersion(soak, site)
    const words = `publish ${folder} ${site.name} --preview ${patience}`
    const author = soak.actorFor(site)
    const { result, json } = await soak.as<{ cid: string; urls: string[] }>(author, words)
    if (result !== 'confirmed') return
    const { hostname, search } = new URL(json.urls[0]!)
    const name = `the preview of ${site.name}`
    soak.team.facts.delete(name)
    soak.team.previews.set(name, author)
    const read = async (address: string): Promise<string> => {
      const load = (path: string) => soak.browser.load(address, hostname, path)
      const found = await readVersion('files', path => load(path + search))
      // The live version is public.
      if (site.live.everPossible.has(version)) return found
      const byCid = (path: string) => soak.browser.load(address, `${json.cid}.ipfs.${suffix}`, path)
      for (const page of await Promise.all([load('/'), byCid('/'), load(`/ipfs/${json.cid}/`)]))
        if (page.status < 400) return `${pageText(page)} to a stranger`
      return found
    }
    await soak.team.fact(name, read).change(version, async () => ({ result }))
    if (!soak.chance(0.3)) return
    // The link of a promoted preview ends when that version is replaced (docs/publishing/versions.md).
    soak.team.facts.delete(name)
    await goLive(soak, site, version, `promote ${site.name} ${json.cid}`)
  }),
  'roll back': forSite(3, ['files', 'app'], async (soak, site) => {
    const earlier = soak.pick(site.versions.slice(-4, -1))
    if (earlier === undefined) return impossible
    return goLive(soak, site, earlier.version, `rollback ${site.name} ${earlier.root}`)
  }),
  'change a secret': forSite(6, ['app'], (soak, site) => {
    const name = soak.pick(['A', 'B'])!
    const [set, remove] = [`secret set ${name} ${site.name} --yes`, `secret remove ${name} ${site.name}`]
    return changeState(soak, site, 'secret', name, set, remove)
  }),
  'change a value': forSite(6, ['app'], (soak, site) => {
    const key = soak.pick(['a', 'b', 'c'])!
    return changeState(
      soak,
      site,
      'value',
      key,
      `kv put ${key} ${site.name}`,
      `kv delete ${key} ${site.name}`,
    )
  }),
  'change a session': forSite(3, ['app'], (soak, site) => {
    const key = soak.pick(['a', 'b'])!
    const target = `SESSIONS:${key} ${site.name}`
    return changeState(soak, site, 'session', key, `kv put ${target}`, `kv delete ${target}`)
  }),
  // The store's engine restarts, and must come back with every value and session.
  'change an eviction policy': forSite(2, ['app'], (soak, site) => {
    const policy = soak.pick(['noeviction', 'volatile-lru', 'allkeys-lru'])!
    return soak.as(soak.memberFor(site), `redis ${site.name} --eviction ${policy} --yes`)
  }),
  'write a row': forSite(8, ['app'], (soak, site) =>
    writeRow(soak, site, soak.chance(0.3) ? 'a' : soak.unique('row')),
  ),
  'connect a domain': forSite(2, ['files', 'app'], async (soak, site) => {
    if (soak.team.domains.length >= domainsMax) return impossible
    const domain = { name: `${soak.unique('domain')}.${parentZone}`, site }
    const isDone = (await delegateDomain(soak, domain)).result === 'confirmed'
    const remember = (): void => {
      soak.team.domains.push(domain)
      // A host shows the versions of its site, so the fact is only whether it shows one.
      const fact = soak.team.fact(domain.name, async address => {
        const found = await soak.team.readHost(address, domain.name, site.kind)
        return site.live.possible.has(found) ? 'its site' : found
      })
      Object.assign(fact, { possible: new Set(['its site']), isTouched: true })
    }
    if (isDone) return remember()
    return soak.later(() => soak.insist(() => delegateDomain(soak, domain)).then(remember))
  }),
  'change a record': {
    weight: 6,
    async run(soak) {
      const domain = soak.pick(soak.team.domains)
      return domain === undefined ? impossible : changeRecord(soak, domain, soak.actorFor(domain.site))
    },
  },
  'put an origin behind the edges': {
    weight: 2,
    async run(soak) {
      if (soak.team.sitesOf('proxy').length > 0) return impossible
      const site = soak.team.addSite('proxy')
      const version = soak.unique('v')
      soak.origin.pages.set(hostOf(site), version)
      return goLive(
        soak,
        site,
        version,
        `proxy ${site.name} http://${soak.network.bed.hub}`,
        soak.memberFor(site),
      )
    },
  },
  purge: forSite(3, ['proxy'], (soak, site) => {
    const version = soak.unique('v')
    return site.live.change(version, async () => {
      soak.origin.pages.set(hostOf(site), version)
      const { result } = await soak.as(
        soak.actorFor(site),
        `purge ${site.name} ${soak.pick(['--all', '/', '--prefix /'])}`,
      )
      // The origin has changed in any case.
      return { result: result === 'confirmed' ? result : ('unknown' as const) }
    })
  }),
  'publish from the dashboard': {
    weight: 1,
    async run(soak) {
      if (!soak.isBetweenFaults) return impossible
      const [member, server] = [soak.pick(soak.team.administrators)!, soak.pick(soak.network.edges)!]
      const privateKey = privateKeyOf(soak, member)
      for (const [imported, version] of [
        ['../own.json', 'published'],
        ['/var/lib/inxt/operator.json', absent],
      ] as const) {
        const name = soak.unique('upload')
        const fact = soak.team.fact(name, async address => {
          const found = await soak.team.readHost(address, hostOf({ name }), 'page')
          return found === name ? 'published' : found
        })
        const line = `node /usr/local/soak/visit-dashboard.mjs ${privateKey} ${name} ${imported}`
        await fact.change(version, () => soak.shell(server, line))
      }
      return undefined
    },
  },
  'back up': {
    weight: 1,
    async run(soak) {
      const server = soak.pick(soak.spared)
      return server === undefined ? impossible : backUp(soak, server)
    },
  },
}

function forSite(
  weight: number,
  kinds: readonly Site['kind'][],
  run: (soak: Soak, site: Site) => Promise<unknown>,
): Steps[string] {
  return {
    weight,
    async run(soak) {
      const site = soak.pick(soak.team.sitesOf(...kinds))
      return site === undefined ? impossible : run(soak, site)
    },
  }
}

const isSet = (value: string | undefined): boolean => value !== undefined && value !== absent

/** Returns a new version of the site, and its folder on the laptop. */
export function newVersion(
  soak: Soak,
  site: Site,
  migrations?: Migrations,
): [version: string, folder: string] {
  const version = soak.unique('v')
  writeVersion(join(soak.network.laptop.mountPoint, 'home', site.name), site.kind, version, migrations)
  site.uploads++
  return [version, `./${site.name}`]
}

export function publish(soak: Soak, site: Site, by?: Actor, migrations?: Migrations): Promise<Outcome> {
  const [version, folder] = newVersion(soak, site, migrations)
  return goLive(soak, site, version, `publish ${folder} ${site.name}`, by)
}

export async function goLive(
  soak: Soak,
  site: Site,
  version: string,
  words: string,
  by = soak.actorFor(site),
): Promise<Outcome> {
  const command = () => soak.as<{ root: string }>(by, `${words} ${patience}`)
  const outcome = await site.live.change(version, command)
  if (outcome.result === 'confirmed') site.versions.push({ version, root: outcome.json.root })
  return outcome
}

function changeState(
  soak: Soak,
  site: Site,
  kind: 'secret' | 'value' | 'session',
  name: string,
  set: string,
  remove: string,
): Promise<Outcome> {
  const fact = soak.team.state(site, kind, name)
  if (isSet(fact.value) && soak.chance(0.25))
    return fact.change(absent, () => soak.as(soak.actorFor(site), remove))
  const input = soak.unique(kind)
  return fact.change(input, () => soak.as(soak.actorFor(site), set, { input }))
}

export function changeRecord(soak: Soak, domain: Domain | Zone, by: Actor): Promise<Outcome> {
  const label = soak.pick(recordLabels)!
  const fact = soak.team.record(domain, label)
  const value = isSet(fact.value) && soak.chance(0.3) ? absent : soak.unique('text')
  const words = `${domain.name} ${label} TXT`
  const line = value === absent ? `domain dns remove ${words}` : `domain dns set ${words} ${value}`
  return fact.change(value, () => soak.as(by, line))
}

/** Writes a row as a separate fact, so that none may be lost. Its padding needs overflow pages. */
export function writeRow(soak: Soak, site: Site, name: string): Promise<Outcome> {
  const value = soak.unique('text')
  const input =
    'CREATE TABLE IF NOT EXISTS notes (name PRIMARY KEY, value, padding); ' +
    `REPLACE INTO notes VALUES ('${name}', '${value}', randomblob(10000))`
  const write = () => soak.as(soak.actorFor(site), `db query - ${site.name} --database main`, { input })
  return soak.team.state(site, 'row', name).change(value, write)
}

/** Sets the same secret, value and row at each call. */
export async function setStates(soak: Soak, site: Site): Promise<void> {
  const [input, { name }] = [soak.unique('state'), site]
  const set = (words: string) => () => soak.as(soak.actorFor(site), words, { input })
  await soak.team.state(site, 'secret', 'A').change(input, set(`secret set A ${name} --yes`))
  await soak.team.state(site, 'value', 'a').change(input, set(`kv put a ${name}`))
  await writeRow(soak, site, 'a')
}

/** One member publishes sites that each have functions, a value and a database. Call it while nothing is wrong. */
export async function publishApps(soak: Soak, count: number): Promise<void> {
  const author = soak.team.administrators[0]!
  soak.resources.addedSites += count
  for (let i = 0; i < count; i++) {
    const [site, input] = [soak.team.addSite('app'), soak.unique('value')]
    await publish(soak, site, author)
    await soak.team
      .state(site, 'value', 'a')
      .change(input, () => soak.as(author, `kv put a ${site.name}`, { input }))
    await writeRow(soak, site, 'a')
  }
}

/** Publishes new sites of one page, and new versions of earlier ones. Call it while nothing is wrong. */
export async function publishPages(soak: Soak, added: number, changed: number): Promise<void> {
  const { team, network } = soak
  const author = soak.pick(team.administrators)!
  for (let i = 0; i < added; i++) team.addSite('page')
  const own = team.sites.filter(site => site.kind === 'page')
  const earlier = Array.from({ length: changed }, () => soak.pick(own)!)
  const batch = [...own.slice(own.length - added), ...earlier].map(site => ({
    site,
    version: soak.unique('v'),
  }))
  const pages = batch.map(({ site, version }) => `${site.name}=${version}`).join(' ')
  const line = `XDG_CONFIG_HOME=~/${author.name} node /usr/local/soak/publish-many.mjs ${suffix} ${pages}`
  for (const { site, version } of batch) await site.live.change(version, async () => ({ result: 'unknown' }))
  await soak.resources.measure(network.edges, batch.length, async () => {
    const { roots } = await soak.insist(() => soak.shell<{ roots: string[] }>(network.laptop, line))
    for (const [i, { site, version }] of batch.entries()) {
      await site.live.change(version, async () => ({ result: 'confirmed' }))
      site.versions.push({ version, root: roots[i]! })
    }
  })
}

/** Claiming again changes nothing, and prints the same name servers. */
async function delegateDomain(soak: Soak, { name, site }: Domain): Promise<Outcome> {
  const outcome = await soak.as<{ servers: NameServer[] }>(
    soak.memberFor(site),
    `domain claim ${name} ${site.name} --yes`,
  )
  if (outcome.result === 'confirmed') await soak.network.delegate(name, outcome.json.servers)
  return outcome
}

/** The archive is on another disk than the edge. */
export async function backUp(soak: Soak, server: Host): Promise<void> {
  const file = `/usr/local/soak/${server}.tar.gz`
  if ((await soak.on(server, `edge backup ${file}`)).result === 'confirmed') soak.backups.set(server, file)
}
