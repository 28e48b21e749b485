// Tests the services of others that an edge or a resolver depends on. Free services close, and a list of several hides
// that until its last entry fails.

import { Fault, isFault } from '../../base/fault.ts'
import { createGuard } from '../../base/io/public-address.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { verifiedBlock } from '../../content/dag/block.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { SourceRequests, urlsOf } from '../../content/ipfs/io/source-requests.ts'
import { createBeaconEndpoint } from '../../registry-contract/io/beacon-api.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { type CheckResult, type Checks, failed, notApplicable, ok, orElse, warning } from './check-result.ts'

export interface ServiceList {
  /** Setting or option that configures the list. */
  readonly setting: string
  readonly urls: readonly string[]
  /** Rejects with a Fault that names the server. */
  readonly test: (url: string, timeoutMs: number) => Promise<void>
}

interface SourceSettings {
  readonly 'ipfs.gateways': string
  readonly 'ipfs.routers': string
  readonly 'origin.privateNetworks': string
}

interface EnsSettings {
  readonly 'ens.rpc': string
  readonly 'ens.chainId': number
  readonly 'ens.universalResolver': string
  readonly 'ens.beacon': string
}

/** Every IPFS node has the empty folder. */
const emptyFolder = 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354'
/** Empty CID, the probe defined by the trustless gateway specification. */
const probeCid = 'bafkqaaa'
const bytesMax = 1024 * 1024

/** Asks all servers at once, and returns one result for each list that is not empty. */
export async function checkServices(lists: readonly ServiceList[], timeoutMs = 8000): Promise<Checks> {
  const used = lists.filter(({ urls }) => urls.length > 0)
  return orElse(await Promise.all(used.map(list => checkList(list, timeoutMs))), notApplicable)
}

async function checkList({ setting, urls, test }: ServiceList, timeoutMs: number): Promise<CheckResult> {
  const problemOf = (url: string): Promise<string[]> =>
    test(url, timeoutMs).then(
      () => [],
      error => {
        if (!isFault(error)) throw error
        return [printableText(error.message.replace(/\.$/, '').slice(0, 200))]
      },
    )
  const problems = (await Promise.all(urls.map(problemOf))).flat()
  const share = `${urls.length - problems.length} of ${urls.length} work`
  if (problems.length === 0) return ok(setting, share)
  const hint = `If this persists, replace what fails in ${setting}.`
  return (problems.length === urls.length ? failed : warning)(
    setting,
    `${share}; ${problems.join('; ')}`,
    hint,
  )
}

const entriesOf = (list: string): string[] =>
  [...new Set(list.split(',').map(url => url.trim()))].filter(Boolean)

/** Each endpoint must belong to the chain, and read the state of `contract`. */
export function endpointList(setting: string, list: string, chainId: number, contract: string): ServiceList {
  const test = async (url: string, timeoutMs: number): Promise<void> => {
    const rpc = createRpc({ url, timeoutMs, bytesMax, rateWaitMsMax: 1000 })
    const [id, code] = await Promise.all([
      rpc.call('eth_chainId', []),
      rpc.call('eth_getCode', [contract, 'latest']),
    ]).finally(() => rpc.close())
    if (typeof id !== 'string' || Number(id) !== chainId)
      throw new Fault('chain/mismatch', `${rpc.host} does not belong to chain ${chainId}`)
    if (typeof code !== 'string' || !/^0x[\da-f]{2}/i.test(code))
      throw new Fault('chain/mismatch', `${rpc.host} has no contract at ${contract}`)
  }
  return { setting, urls: entriesOf(list), test }
}

/** Many beacon nodes lack the routes for light clients. */
export function beaconList(setting: string, list: string): ServiceList {
  const test = async (url: string, timeoutMs: number): Promise<void> => {
    const node = createBeaconEndpoint({ url, timeoutMs })
    const update = await node.finality().finally(() => node.close())
    if (Object(update).data?.finalized_header === undefined)
      throw new Fault('chain/unreachable', `${node.host} sends no update for light clients`)
  }
  return { setting, urls: entriesOf(list), test }
}

export function ensLists(settings: EnsSettings): ServiceList[] {
  return [
    endpointList('ens.rpc', settings['ens.rpc'], settings['ens.chainId'], settings['ens.universalResolver']),
    beaconList('ens.beacon', settings['ens.beacon']),
  ]
}

export function ipfsLists(settings: SourceSettings): ServiceList[] {
  const allowed = entriesOf(settings['origin.privateNetworks'])
  return [
    httpList('ipfs.gateways', urlsOf(settings['ipfs.gateways']), allowed, testGateway),
    httpList('ipfs.routers', urlsOf(settings['ipfs.routers']), allowed, testRouter),
  ]
}

/** Probes only the health check route, because a test announcement would take effect. */
export function indexerList(list: string): ServiceList {
  const urls = entriesOf(list).map(url => url.replace(/(\/announce)?\/*$/, ''))
  return httpList('ipfs.indexers', urls, [], async get => void (await get('/health', '*/*')))
}

type Get = (path: string, accept: string) => Promise<Buffer>

/** Redirects may lead to public addresses, and to those in `allowed`. */
function httpList(
  setting: string,
  urls: readonly string[],
  allowed: readonly string[],
  ask: (get: Get) => Promise<void>,
): ServiceList {
  const test = async (url: string, timeoutMs: number): Promise<void> => {
    using requests = new SourceRequests([url], createGuard({ allowed, isOurs: () => false }), 2 * timeoutMs)
    const signal = AbortSignal.timeout(timeoutMs)
    try {
      await ask((path, accept) => requests.get(url + path, { accept, bytesMax, signal }))
    } catch (cause) {
      const why = signal.aborted ? `no answer in ${timeoutMs / 1000} s` : (cause as Error).message
      // The rest of the URL may contain an access key.
      throw new Fault('net/unreachable', `${URL.parse(url)?.host ?? 'an invalid URL'}: ${why}`, { cause })
    }
  }
  return { setting, urls, test }
}

async function testGateway(get: Get): Promise<void> {
  const block = (cid: string) => get(`/ipfs/${cid}?format=raw`, 'application/vnd.ipld.raw')
  try {
    verifiedBlock(parseCid(emptyFolder), await block(emptyFolder))
  } catch (error) {
    // A gateway may serve only its own content.
    if (!isFault(error, 'content/missing') || (await block(probeCid)).length > 0) throw error
  }
}

async function testRouter(get: Get): Promise<void> {
  const body = await get(`/routing/v1/providers/${emptyFolder}`, 'application/json')
  if (!/^\s*\{.*"Providers"\s*:/s.test(body.toString()))
    throw new Fault('bytes/malformed', 'its answer is not a list of providers')
}
