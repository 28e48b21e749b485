// Checks that one edge of a partner gives visitors the right pages: the start page of each host, and a random file.

import { buffer } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import { equalBytes } from '../../base/bytes.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { integerBelow } from '../../base/random.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import { readFile } from '../../content/dag/read-file.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import type { BaseHost } from '../host.ts'
import type { CopyStore } from './copy-store.ts'
import type { Page, PageRequest, PartnerWire } from './partner-wire.ts'

export interface CheckedSite {
  readonly name: string
  readonly root: string
  readonly hosts: readonly string[]
}

interface Sample extends PageRequest {
  /** The file at that path, unless there is none. A rule may send something else. */
  readonly expected: Pick<Page, 'sizeBytes' | 'body'> | undefined
}

interface Run {
  readonly subject: string
  dueAt: number
  isRunning: boolean
  passedAt?: number | undefined
  /** A request that has failed is repeated until it passes, or the next random file would end the failure. */
  failure?: { readonly sample: Sample; readonly reason: string } | undefined
}

const pauseMs = { passed: 12_000, failed: 3000 }
/** With the TTL of 30 s, a partner that stops passing is out of all caches within a minute. */
const passedMs = 24_000
const runningMax = 8
/** Checks count towards the traffic quota. The size of the whole file is compared too. */
const partBytes = 1024
const entriesMax = 256

export class PageChecks {
  readonly #host: Pick<BaseHost, 'clock' | 'random' | 'log'>
  readonly #wire: PartnerWire
  readonly #store: CopyStore
  #runs = new Map<string, Run>()
  #running = 0

  constructor(host: Pick<BaseHost, 'clock' | 'random' | 'log'>, wire: PartnerWire, store: CopyStore) {
    this.#host = host
    this.#wire = wire
    this.#store = store
  }

  hasPassed(site: CheckedSite): boolean {
    const passedAt = this.#runOf(site)?.passedAt
    return passedAt !== undefined && this.#host.clock.now() - passedAt < passedMs
  }

  failureOf(name: string): string | undefined {
    return this.#runs.get(name)?.failure?.reason
  }

  /** Call it once a second, with the sites whose current version the edge has. */
  round(address: string, sites: readonly CheckedSite[]): void {
    const runs = sites.map(site => {
      const run: Run = this.#runOf(site) ?? { subject: subjectOf(site), dueAt: 0, isRunning: false }
      return { site, run }
    })
    this.#runs = new Map(runs.map(({ site, run }) => [site.name, run]))
    for (const { site, run } of runs.sort((a, b) => a.run.dueAt - b.run.dueAt)) {
      if (run.isRunning || run.dueAt > this.#host.clock.now() || this.#running >= runningMax) continue
      run.isRunning = true
      this.#running++
      this.#check(address, site, run)
        .catch(withoutFault)
        .catch(err => this.#host.log.error({ err }, 'checking a partner failed because of a bug'))
        .finally(() => {
          run.dueAt = this.#host.clock.now() + (run.passedAt === undefined ? pauseMs.failed : pauseMs.passed)
          run.isRunning = false
          this.#running--
        })
    }
  }

  #runOf(site: CheckedSite): Run | undefined {
    const run = this.#runs.get(site.name)
    return run?.subject === subjectOf(site) ? run : undefined
  }

  async #check(address: string, { root, hosts }: CheckedSite, run: Run): Promise<void> {
    const cid = parseCid(root)
    const get = this.#store.blocksOf(cid)
    const anyHost = hosts[integerBelow(this.#host.random, hosts.length)]!
    const samples = [
      ...(run.failure ? [run.failure.sample] : []),
      ...(await Promise.all(hosts.map(host => this.#sampleOf(get, cid, host, 'index.html')))),
      await this.#sampleOf(get, cid, anyHost, await this.#anyFile(get, cid)),
    ]
    for (const sample of samples) {
      const problem = await this.#problemOf(address, sample).catch(error =>
        isFault(error) ? error.message : Promise.reject(error),
      )
      if (problem === undefined) continue
      run.passedAt = undefined
      run.failure = { sample, reason: `${sample.host}${sample.path} fails at the partner: ${problem}` }
      return
    }
    run.passedAt = this.#host.clock.now()
    run.failure = undefined
  }

  async #problemOf(address: string, { expected, ...request }: Sample): Promise<string | undefined> {
    const theirs = await this.#wire.visit(address, request)
    if (theirs.status < 300 && expected !== undefined && hasSameContent(theirs, expected)) return undefined
    const ours = await this.#wire.visit(undefined, request)
    if (theirs.status !== ours.status) return `it answers with status ${theirs.status}`
    if (theirs.location !== ours.location) return 'it redirects elsewhere'
    // Error pages have the id of their request.
    return theirs.status >= 300 || hasSameContent(theirs, ours) ? undefined : 'its content differs'
  }

  async #sampleOf(get: GetBlock, root: CID, host: string, file: string): Promise<Sample> {
    const path = `/${file.split('/').map(encodeURIComponent).join('/')}`.replace(/\/index\.html$/, '/')
    const found = await resolvePath(get, root, file)
    if (found.kind !== 'file' || found.sizeBytes === 0)
      return { host, path, range: undefined, expected: undefined }
    const { cid, sizeBytes } = found
    const start = partBytes * integerBelow(this.#host.random, Math.ceil(sizeBytes / partBytes))
    const end = Math.min(sizeBytes, start + partBytes)
    const body = await buffer(readFile({ get, cid, start, end }))
    return { host, path, range: [start, end - 1], expected: { sizeBytes, body } }
  }

  async #anyFile(get: GetBlock, root: CID): Promise<string> {
    for (let path = ''; ; ) {
      const found = await resolvePath(get, root, path)
      if (found.kind !== 'directory' || path.length > 1024) return path
      const names: string[] = []
      for await (const { name } of listDirectory(get, found.cid, { entriesMax: 2 * entriesMax }))
        if (names.push(name) === entriesMax) break
      if (names.length === 0) return path
      path += (path && '/') + names[integerBelow(this.#host.random, names.length)]!
    }
  }
}

const subjectOf = ({ root, hosts }: CheckedSite): string => `${root} ${hosts}`

function hasSameContent(page: Page, other: Pick<Page, 'sizeBytes' | 'body'>): boolean {
  return page.sizeBytes === other.sizeBytes && equalBytes(page.body, other.body)
}
