// The people of the soak test, their sites and domains, and how a visitor finds out what an edge serves of each.

import { createHash } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { Migrations } from '../../services/key-value/api/database-options.ts'
import { type Browser, lookUp, type Page, pageText } from '../harness/visitor.ts'
import { absent, Fact } from './model.ts'
import { suffix } from './network.ts'
import { type Actor, type Device, type Key, type Member, memberOf } from './people.ts'

/** An `app` has a function that shows its secrets, values and rows. A `page` is one file. */
export type SiteKind = 'files' | 'app' | 'proxy' | 'page'

export interface Site {
  readonly name: string
  readonly kind: SiteKind
  /** The live version; for a proxy, the origin's version. */
  readonly live: Fact
  uploads: number
  /** Confirmed versions, newest last. */
  readonly versions: { readonly version: string; readonly root: string }[]
}

export interface Domain {
  readonly name: string
  readonly site: Site
}

/** A domain without a site. */
export interface Zone {
  readonly name: string
  readonly parent: Zone | undefined
  /** The text at its apex, which comes from its export. */
  readonly content: Fact
  /** False while it is being added or released. */
  isServed: boolean
  /** Number of the queries that rule 18 looks for in its statistics. */
  queriesSent: number
}

const program = `export default {
  async fetch(request, env) {
    const [kind, name] = [...new URL(request.url).searchParams][0]
    if (kind === 'row') {
      const row = env.DB.prepare('SELECT value FROM notes WHERE name = ?').bind(name).first('value')
      const found = await row.catch(error => (/no such table/.test(error.message) ? null : error))
      if (found instanceof Error) return new Response(found.message, { status: 500 })
      return new Response(found ?? '${absent}')
    }
    if (kind === 'session') {
      const { keys } = await env.KV.list()
      const isShared = keys.some(key => key.name.includes(':')) || (await env.KV.get('SESSIONS:' + name)) !== null
      return new Response(isShared ? 'sessions to env.KV' : ((await env.SESSIONS.get(name)) ?? '${absent}'))
    }
    return new Response((kind === 'secret' ? env[name] : await env.KV.get(name)) ?? '${absent}')
  },
}
`

const objectProgram = `export default {
  fetch: async (request, env) =>
    new Response((await env.FILES.get(new URL(request.url).search.slice(1)))?.body ?? '${absent}'),
}
`

export const staffPage = { file: 'staff/pay.txt', text: 'salaries of the staff' }

/** The data of a version is two blocks, which no other version has. */
const dataBytes = 300_000
/** Edges keep ten earlier versions of a site and twenty previews. Others wait for their removal. */
const versionsMax = 40

const dataOf = (version: string): Buffer =>
  createHash('shake128', { outputLength: dataBytes }).update(version).digest()

export function writeVersion(folder: string, kind: SiteKind, version: string, migrations?: Migrations): void {
  const files = {
    'index.html': version,
    'data.bin': dataOf(version),
    ...(kind === 'files' && { [staffPage.file]: staffPage.text, [`_astro/${version}.js`]: version }),
    ...(kind === 'app' && {
      '_functions.json': JSON.stringify({
        kv: ['SESSIONS'],
        buckets: { FILES: 'files' },
        databases: { DB: { name: 'main', ...(migrations && { migrations, migratesLive: true }) } },
      }),
      'functions/state.js': program,
      'functions/object.js': objectProgram,
    }),
  }
  rmSync(folder, { recursive: true, force: true })
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
}

export const hostOf = ({ name }: Pick<Site, 'name'>): string => `${name}.${suffix}`

/** Loads all files of a version, and returns its name or what was wrong. */
export async function readVersion(kind: SiteKind, load: (path: string) => Promise<Page>): Promise<string> {
  const index = await load('/')
  if (index.status !== 200) return pageText(index)
  const version = `${index.body}`
  if (kind === 'page' || kind === 'proxy') return version
  const data = await load('/data.bin')
  if (data.status !== 200) return `${version} with ${pageText(data)} for its data`
  if (data.body.equals(dataOf(version))) return version
  // The site may have changed between the two requests.
  const now = `${(await load('/')).body}`
  return data.body.equals(dataOf(now)) ? now : `${version} with wrong data`
}

/** Returns the data of the records. An edge refuses the names of a zone that it does not serve. */
export async function askEdge(server: string, name: string, type: 'A' | 'TXT'): Promise<string> {
  const { flags, answers } = await queryDns({ server, port: 53, name, type: types[type], timeoutMs: 10_000 })
  const rcode = flags & 0xf
  if (![rcodes.NOERROR, rcodes.NXDOMAIN, rcodes.REFUSED].some(one => one === rcode))
    throw new Error(`the response code ${rcode} for ${name}`)
  return answers.map(record => dataText(record.data, record.type).replaceAll('"', '')).join() || absent
}

export class Team {
  readonly members: Member[] = []
  readonly keys: Key[] = []
  readonly devices: Device[] = []
  readonly sites: Site[] = []
  readonly domains: Domain[] = []
  readonly zones: Zone[] = []
  readonly facts = new Map<string, Fact>()
  /** The author of each preview, by the name of its fact. */
  readonly previews = new Map<string, Actor>()
  lastEnded: Actor | undefined
  /** From `performance.now`. */
  rightsChangedAt = 0
  readonly #browser: Browser

  constructor(browser: Browser) {
    this.#browser = browser
  }

  get active(): Member[] {
    return this.members.filter(({ state }) => state === 'active')
  }

  get administrators(): Member[] {
    return this.active.filter(({ role }) => role === 'administrator')
  }

  get servedZones(): Zone[] {
    return this.zones.filter(({ isServed }) => isServed)
  }

  get validKeys(): Key[] {
    return this.keys.filter(({ state, maker }) => state === 'active' && maker.state === 'active')
  }

  get validDevices(): Device[] {
    return this.devices.filter(({ state, maker }) => state === 'active' && maker.state === 'active')
  }

  get actors(): Actor[] {
    return [...this.members, ...this.keys, ...this.devices]
  }

  /** Whether a change of rights waits for its repetition. */
  get isChanging(): boolean {
    return this.actors.some(({ state }) => state === 'changing')
  }

  /** A preview ends with the rights of its author. Without an actor, all are forgotten. */
  forgetPreviewsOf(actor?: Actor): void {
    for (const [name, author] of this.previews)
      if (actor === undefined || author === actor || memberOf(author) === actor) this.facts.delete(name)
  }

  /** Upper bound on what edges store of the large files. */
  get contentBytes(): number {
    const large = this.sites.filter(({ kind }) => kind === 'files' || kind === 'app')
    return large.reduce((sum, { uploads }) => sum + Math.min(uploads, versionsMax) * dataBytes, 0)
  }

  /** Returns the sites of these kinds that are known to exist. */
  sitesOf(...kinds: SiteKind[]): Site[] {
    return this.sites.filter(({ kind, versions }) => kinds.includes(kind) && versions.length > 0)
  }

  addSite(kind: SiteKind): Site {
    const name = `${kind}${this.sites.length + 1}`
    const read = (address: string) => this.readHost(address, hostOf({ name }), kind)
    const site = {
      name,
      kind,
      live: this.fact(name, read, kind === 'proxy'),
      uploads: 0,
      versions: [],
    }
    this.sites.push(site)
    return site
  }

  /** Returns the fact of this name, which begins as absent. */
  fact(name: string, read: Fact['read'], mayDiffer = false): Fact {
    if (!this.facts.has(name)) this.facts.set(name, new Fact(name, read, mayDiffer))
    return this.facts.get(name)!
  }

  /** Returns a secret or a stored value, as the site's function sees it. */
  state(site: Site, kind: 'secret' | 'value' | 'session' | 'row', name: string): Fact {
    return this.fact(`the ${kind} ${name} of ${site.name}`, async address => {
      const page = await this.#browser.load(address, hostOf(site), `/state?${kind}=${name}`)
      return page.status === 200 ? `${page.body}` : pageText(page)
    })
  }

  record(domain: Domain | Zone, label: string): Fact {
    const name = `${label}.${domain.name}`
    return this.fact(
      `the record ${name}`,
      async address => (await lookUp(address, name, 'TXT')).join() || absent,
    )
  }

  async readHost(address: string, host: string, kind: SiteKind): Promise<string> {
    if ((await lookUp(address, host, 'A')).length === 0) return absent
    return readVersion(kind, path => this.#browser.load(address, host, path))
  }
}
