// The functions of sites at the gateway. The names of their files, read by hash, say which paths they answer; the
// nearest edge runs them. Nothing proves what it answers.

import { connect } from 'node:tls'
import { LRUCache } from 'lru-cache'
import { Fault, isFault } from '../../base/fault.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { FunctionTable, SiteFunctions } from '../../edge/dependencies.ts'
import { createOtherEdges, type OtherEdge } from '../../edge/io/origin/forward-to-edge.ts'
import { loadProgram, ProgramTable } from '../../services/function-files/load-program.ts'
import { siteFiles } from '../../services/site-files.ts'
import type { EdgeTime, MeasuredEdge } from './measure-edges.ts'

export interface RemoteFunctionsOptions {
  readonly blocks: Pick<Blocks, 'get'>
  readonly suffix: string
  /** Returns the live edges, the nearest first. */
  readonly near: () => readonly EdgeTime[]
  /** Whether an edge answers every path of a version, because its blocks are private. */
  readonly isWithheld?: (root: string) => boolean
  readonly headMs: number
  readonly idleMs: number
}

const sitesMax = 1000
const edgesMax = 8
const connectMs = 2000
const everyPath: FunctionTable = { match: () => ({ route: '' }), answersRest: true }

export function openRemoteFunctions(options: RemoteFunctionsOptions): SiteFunctions & { close(): void } {
  const { blocks, suffix, near, headMs, idleMs } = options
  const files = siteFiles(
    (cid, root, signal) => blocks.get(cid, { root, signal }),
    // The names of the code say which paths it answers.
    path => path.endsWith('.json'),
  )
  const others = createOtherEdges({
    edgesOf: site =>
      near()
        .slice(0, edgesMax)
        .map(({ edge }) => encryptedTo(edge, `${site}.${suffix}`)),
    now: Date.now,
    connectMs,
    headMs,
    idleMs,
  })
  const tables = new LRUCache<string, { table: ProgramTable | undefined }>({ max: sitesMax })
  const load = async (root: string, signal: AbortSignal): Promise<ProgramTable | undefined> => {
    const program = await loadProgram(files, async sources => sources, root, signal).catch(error => {
      if (isFault(error, 'config/invalid') || isFault(error, 'bytes/too-large')) return error
      throw error
    })
    const table = program && new ProgramTable(program)
    tables.set(root, { table })
    return table
  }
  return {
    connect() {},
    find({ root }, { signal }) {
      if (options.isWithheld?.(root)) return everyPath
      const known = tables.get(root)
      if (known !== undefined) return known.table
      return load(root, signal)
    },
    async request({ label }, _, request) {
      const answer = await others.request(label, request)
      if (answer !== undefined) return answer
      throw new Fault('function/unavailable', `no edge answers for the functions of ${label}`, {
        hint: 'Pages that were visited before can be read without them. Try again in a moment.',
      })
    },
    close: others.close,
  }
}

/** Any certificate will do: the edge is untrusted in any case, and others cannot read what is sent. */
function encryptedTo({ address, httpPort, httpsPort }: MeasuredEdge, host: string): OtherEdge {
  if (httpsPort === 0) return { address, httpPort }
  const open = () =>
    new Promise<ReturnType<typeof connect>>((resolve, reject) => {
      const socket = connect({
        host: address,
        port: httpsPort,
        servername: host,
        rejectUnauthorized: false,
        ALPNProtocols: ['http/1.1'],
        timeout: connectMs,
      })
      socket.once('secureConnect', () => resolve(socket.setTimeout(0)))
      socket.once('timeout', () => socket.destroy(new Error('the connection timed out')))
      socket.once('error', reject)
    })
  return { address, httpPort, connect: open, pool: `${host} ${address}` }
}
