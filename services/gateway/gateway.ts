// A gateway for the sites of ENS and IPFS. It needs no INXT network, and loads an EVM, so import it on demand.
//
//   host → name (edge/gateway/name-hosts.ts) → root (gateway-names.ts) → the pipeline of every site → cached blocks
//
// Every block is verified by its hash. Functions do not run, and rules reach no origin servers.

import { join } from 'node:path'
import { CID } from 'multiformats/cid'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { createGuard } from '../../base/io/public-address.ts'
import { networkOf } from '../../base/ip-address.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import type { DenyList } from '../../content/deny/deny-list.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import { IpfsClient, type IpfsOptions } from '../../content/ipfs/io/ipfs-client.ts'
import type { Content } from '../../edge/dependencies.ts'
import { canonicalCid } from '../../edge/gateway/cid-host-names.ts'
import { cidHosts, labelIn } from '../../edge/gateway/cid-subdomains.ts'
import type { GatewayOptions } from '../../edge/gateway/dags.ts'
import { folderPage, listedMax } from '../../edge/gateway/folder-page.ts'
import { nameOfHost } from '../../edge/gateway/name-hosts.ts'
import { sniffedBytes, sniffMediaType } from '../../edge/gateway/sniff-media-type.ts'
import { createIngress } from '../../edge/ingress.ts'
import { type IngressStep, required } from '../../edge/request-context.ts'
import { collect, discard } from '../../edge/semantics/body.ts'
import { detachedString } from '../../edge/semantics/detached-string.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { SiteVersions } from '../../edge/sites/site-versions.ts'
import { contentFor } from '../content/content-for.ts'
import { dagsOver } from '../content/gateway-dags.ts'
import { variantsFrom } from '../content/open-compressed-variants.ts'
import type { EdgeContext } from '../edge-context.ts'
import { CachedBlocks } from './cached-blocks.ts'
import { GatewayNames } from './gateway-names.ts'
import { homepage, noSite, notAllowed, tooManyNames } from './gateway-pages.ts'
import { GatewayPolicy } from './gateway-policy.ts'
import { contentOf, openEns } from './io/open-ens.ts'

type Context = Omit<EdgeContext, 'onReload'>

export interface GatewaySources extends Pick<IpfsOptions, 'lookUpTxt'> {
  /** Without a domain, the gateway serves only hosts below `.eth`. */
  readonly domain: string | undefined
  readonly denyList: () => DenyList
}

/** Rate limit per client for uncached names. */
const newNames = { perS: 2, burst: 60, clientsMax: 65_536 }
const probeMs = 10_000

export class Gateway {
  readonly names: GatewayNames
  readonly handler: Handler
  readonly #domain: string | undefined
  readonly #policy: GatewayPolicy
  readonly #blocks: CachedBlocks
  readonly #content: Content
  readonly #versions: SiteVersions
  readonly #newNames = new RateLimiter(newNames)

  /** Sends no request. Faults: config/invalid, config/unreadable. */
  static async open(context: Context, { domain, denyList, lookUpTxt }: GatewaySources): Promise<Gateway> {
    const { settings, folder, meter, log, stack } = context
    const policy = new GatewayPolicy(settings['gateway.allow'], denyList)
    const ens = await openEns(context)
    const allowed = settings['origin.privateNetworks'].split(',').filter(Boolean)
    const ipfs = stack.use(
      new IpfsClient({
        settings,
        guard: createGuard({ allowed, isOurs: () => false }),
        resolveEns: async name => contentOf(await ens.lookUp(name)),
        ...(lookUpTxt && { lookUpTxt }),
      }),
    )
    const names = new GatewayNames({
      lookUpEns: name => ens.lookUp(name),
      ipfs,
      ttlMs: settings['gateway.nameTtlMs'],
      clock: realClock,
      onFault: (name, { message }) => log.warn({ site: name, what: message }, 'looking up a name failed'),
    })
    const bytesMax = settings['gateway.cacheBytesMax']
    const store = await openDiskStore({ folder: join(folder, 'ipfs'), bytesMax, meter })
    stack.defer(() => store.saveVerified().catch(withoutFault))
    const blocks = new CachedBlocks(store, ipfs, policy, settings['store.memoryBytesMax'])
    if (denyList().size > 0) await blocks.eraseDenied()
    return new Gateway(context, domain, policy, names, blocks)
  }

  private constructor(
    context: Context,
    domain: string | undefined,
    policy: GatewayPolicy,
    names: GatewayNames,
    blocks: CachedBlocks,
  ) {
    this.names = names
    this.#domain = domain
    this.#policy = policy
    this.#blocks = blocks
    this.#content = this.#contentOver(context)
    this.#versions = new SiteVersions(this.#content)
    const gateway = this.#byCid()
    const findSite = cidHosts(gateway, domain === undefined ? [] : [domain], this.#findName)
    this.handler = createIngress({
      suffixes: [domain ?? 'invalid'],
      ownHosts: domain === undefined ? [] : [domain],
      sites: { find: () => 'unknown' },
      findSite: (request, next) => findSite(request, found => this.#listFolders(found, next)),
      content: this.#content,
      versions: this.#versions,
      routes: {},
      gateway,
      homepage: async request => homepage(request, domain!),
      meter: context.meter,
      variants: variantsFrom(context),
      hstsS: domain === undefined ? 0 : context.settings['site.hstsS'],
    })
  }

  /** Drops what the new rules may refuse. */
  denyListChanged(): Promise<void> {
    this.#versions.clear()
    return this.#blocks.eraseDenied()
  }

  /** Whether the host has a site that is served. It looks up the name, or fetches the root of a CID. */
  async hasSite(host: string): Promise<boolean> {
    const label = labelIn(host, [this.#domain!])?.label
    const name = label === undefined ? nameOfHost(host, this.#domain!) : canonicalCid(label)
    if (name === undefined || !this.#policy.allows(name)) return false
    if (label !== undefined) {
      const signal = AbortSignal.timeout(probeMs)
      return this.#content.resolve(name, '', signal).then(
        () => true,
        error => (signal.aborted ? false : (withoutFault(error) ?? false)),
      )
    }
    const { site } = await this.names.find(name)
    return site !== undefined && !this.#policy.denies(site.steps)
  }

  readonly #findName: IngressStep = (context, next) => {
    const { host } = required(context, 'authority')
    const name = detachedString(this.#domain === undefined ? host : nameOfHost(host, this.#domain))
    if (!this.#policy.allows(name) || (this.#domain === undefined && !name.endsWith('.eth')))
      return notAllowed(name)
    const { segments } = required(context, 'target')
    if (this.#policy.denies([{ kind: 'ipns', name, path: '' }])) throw deniedFault(name)
    const isNew = this.names.last(name)?.site === undefined
    if (isNew && !this.#newNames.take(networkOf(context.request.client, 32), realClock.now()))
      return tooManyNames()
    return andThen(this.names.find(name), ({ site, fault, isAbsent = false }) => {
      if (site === undefined) return noSite(fault!, isAbsent)
      if (this.#policy.denies(site.steps, segments)) throw deniedFault(`${name}/${segments.join('/')}`)
      return next({ ...context, site: { label: name, root: site.root, sequence: 0 } })
    })
  }

  readonly #listFolders: IngressStep = (context, next) =>
    andThen(next(context), response => {
      if (response.status !== 404) return response
      const { root } = required(context, 'site')
      const segments = required(context, 'target').segments.filter(Boolean)
      return andThen(this.#versions.resolve(root, segments.join('/'), context.request), async found => {
        if (found.kind !== 'directory') return response
        discard(response.body)
        const where = { root: parseCid(root), signal: context.request.signal }
        const get = (cid: CID) => this.#blocks.get(cid, where)
        const names: string[] = []
        for await (const { name } of listDirectory(get, parseCid(found.cid), { entriesMax: listedMax + 1 }))
          if (names.push(name) > listedMax) break
        return folderPage(segments, names)
      })
    })

  /** Unlike a published site, a root may be one file, and files may lack an extension. */
  #contentOver(context: Context): Content {
    const policy = this.#policy
    const content = contentFor(context, {
      blocks: this.#blocks,
      denied: {
        hasPath: (root, path) => policy.hasPath(root, path),
        hasBlock: cid => policy.hasBlock(cid),
        markPartial() {},
      },
      isResponsible: () => false,
      replication: { siteRequested() {} },
    })
    return {
      ...content,
      resolveNow: () => undefined,
      async resolve(root, path, signal) {
        const whole = path === 'index.html' ? await content.resolve(root, '', signal) : undefined
        const found = whole?.kind === 'file' ? whole : await content.resolve(root, path, signal)
        if (found.kind !== 'file' || (found !== whole && /\.[^/]*$/.test(path))) return found
        const end = Math.min(found.sizeBytes, sniffedBytes)
        const head = await collect(content.read(root, found.cid, { start: 0, end }, signal), end)
        return { ...found, mediaType: sniffMediaType(head) }
      },
      block: (cid, _site, asker) => this.#fetcherOf(cid, asker?.signal)(CID.parse(cid)),
    }
  }

  /** Pages by CID, and blocks and CARs for clients that verify them. */
  #byCid(): GatewayOptions {
    const dagsOf = (root: string) => dagsOver(this.#fetcherOf(root))
    return {
      isServed: root => this.#policy.allows(root),
      denied: (cid, path = '') =>
        this.#policy.hasPath(cid, '') || this.#policy.hasPath(cid, path) ? 'legal' : undefined,
      dags: {
        find: (root, path) => dagsOf(root).find(root, path),
        car: (root, path, shape) => dagsOf(root).car(root, path, shape),
      },
    }
  }

  #fetcherOf(root: string, signal?: AbortSignal): (cid: CID) => Promise<Uint8Array | undefined> {
    return async cid =>
      this.#policy.allows(root)
        ? this.#blocks.get(cid, { root: parseCid(root), ...(signal && { signal }) })
        : undefined
  }
}
