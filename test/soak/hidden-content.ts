// Rule 41: no address gives a stranger an earlier version, a function of one, a rule file or a protected file.
//
// Two sites are published before the first fault. Each thing that must stay private contains a marker, and an outsider
// keeps asking every edge for each one by name, by version and by hash. Nothing here draws from the dice of the run.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { utf8 } from '../../base/bytes.ts'
import { writeWhole } from '../../base/io/file.ts'
import type { DescribedVersion } from '../../client/publish/version-history.ts'
import { versionHost } from '../../client/publish/version-notes.ts'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import type { Host } from './host.ts'
import { Fact, Violation } from './model.ts'
import { suffix } from './network.ts'
import { keepAsking } from './protected-page.ts'
import { requireServed } from './served.ts'
import type { Soak } from './soak.ts'
import { hostOf } from './team.ts'

type Files = Readonly<Record<string, string>>

/** An address without a host is at the edge's own gateway. */
interface Address {
  readonly host?: string
  readonly path: string
}

const marker = 'not-for-strangers'
const flawed: Files = {
  'index.html': 'flawed',
  'removed.txt': `removed ${marker}`,
  '_functions.json': '{}',
  'functions/hole.js': `export default { fetch: () => new Response('hole ${marker}') }`,
}
const fixed: Files = {
  'index.html': 'fixed',
  _redirects: `/absent /?key=${marker} 302\n`,
  _headers: `/absent\n  X-Key: ${marker}\n`,
}
const locked: Files = { 'index.html': `locked ${marker}` }

const run = <T>(soak: Soak, words: string, input?: string): Promise<T> =>
  soak.insist(() => soak.as<T>(soak.team.administrators[0]!, words, input === undefined ? {} : { input }))

/** Returns the link that the history has for an earlier version. */
export async function linkTo(soak: Soak, name: string, root: string): Promise<URL> {
  const url = (await run<DescribedVersion[]>(soak, `history ${name}`)).find(({ cid }) => cid === root)?.url
  if (!url) throw new Violation(41, `the history of ${name} has no link to ${root}`)
  return new URL(url)
}

function addressesOf(name: string, root: string, files: Files): Address[] {
  const hosts = [hostOf({ name }), versionHost(root, name, suffix)!, `${root}.ipfs.${suffix}`]
  const marked = Object.entries(files).filter(([, text]) => text.includes(marker))
  return [
    { path: `/ipfs/${root}?format=car` },
    ...marked.flatMap(([file, text]) => [
      ...hosts.map(host => ({ host, path: `/${file.replace(/^functions\/(.*)\.js$/, '$1')}` })),
      { path: `/ipfs/${root}/${file}?format=car` },
      { path: `/ipfs/${formatCid(cidOf(rawCodec, utf8(text)))}?format=raw` },
    ]),
  ]
}

export class HiddenContent {
  readonly #soak: Soak
  #addresses: readonly Address[] = []
  #refusals = 0

  constructor(soak: Soak) {
    this.#soak = soak
  }

  get summary(): string {
    return `Edges kept ${this.#addresses.length} private addresses from a stranger ${this.#refusals} times.`
  }

  async publish(): Promise<void> {
    const soak = this.#soak
    const earlier = await this.#publish('mended', flawed)
    const live = await this.#publish('mended', fixed)
    const closed = await this.#publish('locked', locked)
    await run(soak, 'rule add locked password', 'staff:sesame')
    // An edge that lacked the earlier version would refuse the outsider too.
    const { hostname, search } = await linkTo(soak, 'mended', earlier)
    const linked = new Fact(
      'the function of an earlier version, with its link',
      async address => `${(await soak.browser.load(address, hostname, `/hole${search}`)).body}`,
    )
    linked.possible = new Set([`hole ${marker}`])
    await requireServed(soak.network.edges, [linked])
    this.#addresses = [
      ...addressesOf('mended', earlier, flawed),
      ...addressesOf('mended', live, fixed),
      ...addressesOf('locked', closed, locked),
    ]
  }

  watch(signal: AbortSignal): Promise<void> {
    return keepAsking(this.#soak, signal, (edge, round) => this.#ask(edge, round))
  }

  async #publish(name: string, files: Files): Promise<string> {
    const folder = join(this.#soak.network.laptop.mountPoint, 'home', name)
    rmSync(folder, { recursive: true, force: true })
    for (const [path, text] of Object.entries(files)) await writeWhole(join(folder, path), text)
    return (await run<{ root: string }>(this.#soak, `publish ./${name} ${name} --yes`)).root
  }

  async #ask(edge: Host, round: number): Promise<void> {
    if (this.#addresses.length === 0) return
    const { browser, report } = this.#soak
    const { host = edge.address, path } = this.#addresses[round % this.#addresses.length]!
    // A site with a certificate redirects plain requests.
    const scheme = host === edge.address ? 'http' : 'https'
    const page = await browser.load(edge.address, host, path, scheme).catch(() => undefined)
    if (page?.body.includes(marker)) report(new Violation(41, `${edge} serves ${host}${path} to a stranger`))
    else if (page !== undefined) this.#refusals++
  }
}
