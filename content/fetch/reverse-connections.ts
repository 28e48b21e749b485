// Edges that nobody can connect to, such as those behind a home router, supply blocks over connections of their own.
//
// They list the sites that they have. This edge queries them after all other providers, because anybody may connect and
// list anything. As with other providers, the hash of each block is checked, and a slow one is requested elsewhere.

import { Readable } from 'node:stream'
import { Fault } from '../../base/fault.ts'
import { encodeFrame, readFrames } from '../../base/typed-frames.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import type { Gateway } from './gateway-interface.ts'
import type { Provider, Providers } from './provider-lookup.ts'
import { frameBytesMax, frameKinds } from './reverse-connection-frames.ts'

/** Takes over a connection: receives what the supplier sends, and returns what is sent to it. */
type Tunnel = (incoming: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>

export interface ReverseConnections {
  /** Accepts a new connection of this client. Throws Fault `net/limited`. */
  connect(client: string): Tunnel
  withSuppliers(providers: Required<Providers>): Required<Providers>
  overConnections(gateway: Gateway): Gateway
}

const suppliersMax = 256
const perClientMax = 4
/** Maximum outstanding block requests per supplier. */
const pendingMax = 32
const rootsMax = 16_000

interface Supplier {
  readonly client: string
  roots: ReadonlySet<string>
  /** The supplier answers in the order of the requests. */
  readonly pending: ((block: Uint8Array | Fault) => void)[]
  readonly outgoing: Readable
}

const idPrefix = 'supplier '

/** Whether a provider supplies over a reverse connection, and thus is not a registered edge. */
export function hasReverseConnection(id: string): boolean {
  return id.startsWith(idPrefix)
}

export function createReverseConnections(): ReverseConnections {
  const suppliers = new Map<string, Supplier>()
  let count = 0

  const receive = async (supplier: Supplier, incoming: AsyncIterable<Uint8Array>): Promise<void> => {
    for await (const [kind, bytes] of readFrames(incoming, frameBytesMax)) {
      if (kind === frameKinds.roots) supplier.roots = rootsIn(bytes)
      else if (kind === frameKinds.block) supplier.pending.shift()?.(bytes)
      else if (kind === frameKinds.missing) supplier.pending.shift()?.(lacking)
    }
  }
  const request = (supplier: Supplier, cid: string, signal: AbortSignal): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      if (supplier.pending.length >= pendingMax) return reject(gone)
      signal.addEventListener('abort', () => reject(signal.reason), { once: true })
      supplier.pending.push(block => (block instanceof Fault ? reject(block) : resolve(block)))
      supplier.outgoing.push(encodeFrame(frameKinds.want, cid))
    })

  return {
    connect(client) {
      const own = [...suppliers.values()].filter(supplier => supplier.client === client)
      if (suppliers.size >= suppliersMax || own.length >= perClientMax)
        throw new Fault('net/limited', 'too many edges supply blocks over connections of their own')
      return incoming => {
        const id = `${idPrefix}${++count}`
        const outgoing = new Readable({ objectMode: true, read() {} })
        const supplier: Supplier = { client, roots: new Set(), pending: [], outgoing }
        suppliers.set(id, supplier)
        const close = (): void => {
          suppliers.delete(id)
          outgoing.push(null)
          for (const settle of supplier.pending.splice(0)) settle(gone)
        }
        receive(supplier, incoming).then(close, close)
        return outgoing[Symbol.asyncIterator]()
      }
    },
    withSuppliers: providers => ({
      ...providers,
      async find(root) {
        const found = await providers.find(root)
        const others = [...suppliers].filter(([, { roots }]) => roots.has(root))
        return [...found, ...others.map(([id]): Provider => ({ id, host: '', port: 0, isComplete: false }))]
      },
    }),
    overConnections: gateway => ({
      get(provider, question) {
        const supplier = suppliers.get(provider.id)
        if (supplier !== undefined) return request(supplier, formatCid(question.cid), question.signal)
        return provider.port === 0 ? Promise.reject(gone) : gateway.get(provider, question)
      },
      car(provider, question) {
        if (provider.port === 0) throw lacking
        return gateway.car!(provider, question)
      },
    }),
  }
}

const gone = new Fault('net/unreachable', 'the supplier has left or is busy')
const lacking = new Fault('content/missing', 'the supplier lacks the block')

/** Throws for anything but a list of canonical CIDs, which ends the connection. */
function rootsIn(bytes: Buffer): ReadonlySet<string> {
  const roots = JSON.parse(`${bytes}`) as unknown
  if (!Array.isArray(roots) || roots.length > rootsMax)
    throw new Fault('bytes/malformed', 'not a list of sites')
  return new Set(roots.map(root => formatCid(parseCid(`${root}`))))
}
