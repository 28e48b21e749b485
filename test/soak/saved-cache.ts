// Rule 19: cached responses survive a power cut, but none that was purged or cut comes back.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { flushFileSystem } from '../../base/io/flush-files.ts'
import { until } from '../harness/processes.ts'
import { loadPage, openPage, pageText } from '../harness/visitor.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away } from './suffer.ts'
import { hostOf, type Site } from './team.ts'

const rule = 19
/** One body is in memory, and the other in a file. */
const sizes = { small: 20_000, large: 300_000 }
const removals = ['url', 'prefix', 'tag', 'post'] as const
const savingMs = 60_000

export const cacheFaults: Steps = {
  'power cut after purges': alone(3, async soak => {
    const site = soak.pick(soak.team.sitesOf('proxy').filter(({ versions }) => versions.length > 0))
    if (site === undefined) return impossible
    await soak.settle()
    return new CachedFiles(soak, site).outlastPowerCut()
  }),
}

class CachedFiles {
  readonly #soak: Soak
  readonly #site: Site
  readonly #root: string

  constructor(soak: Soak, site: Site) {
    this.#soak = soak
    this.#site = site
    this.#root = `/files/${soak.unique('round')}`
  }

  async outlastPowerCut(): Promise<void> {
    const soak = this.#soak
    const { edges } = soak.network
    const [kept, purged, unflushed] = [
      this.#add('kept'),
      removals.flatMap(one => this.#add(one)),
      this.#add('late'),
    ]
    await this.#save([...kept, ...purged])
    // Otherwise the power cut would remove the files that the purges must remove.
    for (const edge of edges) await flushFileSystem(edge.mountPoint)
    await this.#save(unflushed)
    for (const edge of edges) await this.#requireOwnPages(edge)
    const stalled = this.#add('stalled')
    for (const edge of edges)
      for (const path of stalled) (await openPage(this.#request(edge, path))).on('error', () => {}).resume()
    const absent =
      edges.length > 2 && soak.chance(0.5)
        ? soak.pick(edges.filter(edge => edge !== soak.network.sequencer))
        : undefined
    const end = soak.troubles.begin(away(...edges))
    if (absent !== undefined) soak.log(`${absent} loses power, and misses the purges`)
    await absent?.cutPower()
    await this.#remove(edges.filter(edge => edge !== absent))
    soak.log('all servers lose power after purges, and boot while the origin fails')
    await Promise.all(edges.map(edge => edge.cutPower()))
    soak.origin.files.clear()
    await Promise.all(edges.map(edge => edge.boot()))
    await Promise.all(edges.map(edge => edge.untilReady()))
    const check = async (edge: Host): Promise<void> => {
      for (const path of [...purged, ...stalled])
        if (await this.#isServed(edge, path))
          throw new Violation(rule, `${edge} serves ${path} after a power cut`)
      for (const path of unflushed) await this.#isServed(edge, path)
    }
    for (const edge of edges) await check(edge)
    await soak.settle()
    end()
    for (const edge of edges) {
      for (const path of edge === absent ? [] : kept)
        await this.#require(`${edge} still has ${path}`, () => this.#isServed(edge, path))
      await check(edge)
    }
    await this.#purge(`--prefix ${this.#root}/`)
  }

  /** Returns the paths of the new files. */
  #add(folder: string): string[] {
    return Object.keys(sizes).map(name => {
      const path = `${this.#root}/${folder}/${name}`
      this.#soak.origin.files.set(path, bodyOf(path))
      return path
    })
  }

  #request({ address }: Host, path: string) {
    // The certificate is the subject of other rules.
    const secure = { scheme: 'https', rejectUnauthorized: false } as const
    return { ...secure, address, host: hostOf(this.#site), path, signal: AbortSignal.timeout(2 * savingMs) }
  }

  async #isServed(edge: Host, path: string): Promise<boolean> {
    const page = await loadPage(this.#request(edge, path))
    if (page.status >= 500) return false
    if (page.status === 200 && page.body.equals(bodyOf(path))) return true
    throw new Violation(rule, `${edge} serves ${page.body.length} wrong bytes for ${path}: ${pageText(page)}`)
  }

  /** The origin gives each user's page and picture a lifetime, as it does with all responses. */
  async #requireOwnPages(edge: Host): Promise<void> {
    for (const path of ['/account', '/avatar.png'])
      for (const headers of [{ cookie: 'sid=ann' }, { cookie: 'sid=bob' }, {}, { 'client-id': 'cem' }, {}]) {
        const { status, body } = await loadPage({ ...this.#request(edge, path), headers })
        const [user = 'nobody'] = Object.values(headers)
        if (status === 200 && `${body}` !== user)
          throw new Violation(rule, `${edge} gives ${path} of ${body} to ${user}`)
      }
  }

  /** Resolves when every edge has written a record for each path. */
  async #save(paths: readonly string[]): Promise<void> {
    for (const edge of this.#soak.network.edges)
      await this.#require(`${edge} has saved its responses`, async () => {
        for (const path of paths) await this.#isServed(edge, path)
        const texts = globSync(join(edge.mountPoint, 'inxt/inxt-response-cache/*/responses/*')).map(file =>
          readFileSync(file, 'latin1'),
        )
        return paths.every(path => texts.some(text => text.includes(path)))
      })
  }

  /** An unsafe request deletes the copy only at the edge that forwards it. The purge makes that durable too. */
  async #remove(edges: readonly Host[]): Promise<void> {
    const root = this.#root
    for (const edge of edges)
      for (const name of Object.keys(sizes)) {
        const page = await loadPage({ ...this.#request(edge, `${root}/post/${name}`), method: 'POST' })
        if (page.status !== 204) throw new Violation(rule, `a POST at ${edge} gets ${pageText(page)}`)
      }
    await this.#purge(`${root}/url/small ${root}/url/large --prefix ${root}/prefix/ --tag tag`)
  }

  async #purge(args: string): Promise<void> {
    const soak = this.#soak
    await soak.insist(() => soak.as(soak.memberFor(this.#site), `purge ${this.#site.name} ${args}`))
  }

  async #require(what: string, isTrue: () => Promise<boolean>): Promise<void> {
    const found = await until(what, savingMs, () =>
      isTrue().then(
        result => result || undefined,
        error => (error instanceof Violation ? error : Promise.reject(error)),
      ),
    ).catch(({ message }: Error) => new Violation(rule, message))
    if (found instanceof Violation) throw found
  }
}

const bodyOf = (path: string): Buffer =>
  Buffer.alloc(path.endsWith('/large') ? sizes.large : sizes.small, path)
