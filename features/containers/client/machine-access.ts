// The owner's encrypted access to a machine that runs an application: signed requests, and sessions with streams.

import { createHash } from 'node:crypto'
import type { Writable } from 'node:stream'
import { targetOf } from '../../../base/api/route.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint, upgradeAt } from '../../../base/io/edge-client.ts'
import { encodeFrame, readFrames } from '../../../base/typed-frames.ts'
import { refuseEarly } from '../../../client/access/refuse-early.ts'
import { PrivateEdges } from '../../../client/io/private-edges.ts'
import { labelOf } from '../../../client/operations/signed-request.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { commandRoot, encodeGrant, grantText } from '../../../registry-contract/signed/upload-grant.ts'
import { hostingApi, type SessionRequest } from '../api.ts'
import { write } from '../service/io/write-stream.ts'
import { kinds } from '../service/session-frames.ts'
import { readApplication } from './read-application.ts'

export interface MachineRequest extends SiteRequest {
  /** The address of a machine that runs the application. The default is the first one. */
  readonly machine?: string | undefined
}

export interface MachineAccess {
  readonly name: string
  readonly networkId: string
  readonly edge: EdgeEndpoint
  /** Returns the body of a request for this machine, and the grant for it. */
  sign<Fields extends object>(
    fields: Fields,
  ): Promise<{ body: { machine: string } & Fields; authorization: string }>
  /** Returns the exit code. Fault net/unreachable if the session breaks off. */
  runSession(task: SessionRequest['task'], streams: Streams): Promise<number>
}

export interface Streams {
  /** Called once the machine has accepted the session. */
  readonly input: () => AsyncIterable<Uint8Array> | readonly Uint8Array[]
  readonly output: Writable
  readonly errorOutput: Writable
}

const grantMs = 60_000

export async function withMachine<T>(
  request: MachineRequest,
  use: (access: MachineAccess) => Promise<T>,
): Promise<T> {
  const { network } = request
  const name = await labelOf(request.site)
  await refuseEarly(request, 'command', name)
  const { machines } = await readApplication(network, name)
  const wanted = machines.filter(({ edge }) => (request.machine ?? edge) === edge)
  const machine =
    wanted.find(({ state, services }) => services !== undefined || ['running', 'failing'].includes(state)) ??
    // A cluster lists no services, and stays in this state if the data of a volume keeps one from starting.
    wanted.find(({ state, engine }) => engine === 'kubernetes' && state === 'starting')
  const found = network.edges.find(({ address }) => address === machine?.edge)
  if (machine === undefined || found === undefined)
    throw new Fault('app/failed', `${request.machine ?? 'no machine'} runs ${name} at the moment`, {
      hint: `See its machines: inxt app status ${name}`,
    })
  await using chain = await openChainOf(request, network.edges)
  const wallet = await chain.openWallet()
  const channel = await PrivateEdges.open(chain)
  const { edges, holder } = channel.wayTo([found])
  const edge = edges[0]!
  const sign: MachineAccess['sign'] = async fields => {
    const body = { machine: machine.peer, ...fields }
    const root = commandRoot + createHash('sha256').update(JSON.stringify(body)).digest('hex')
    const terms = { name, root, untilAt: Date.now() + grantMs, holder }
    return { body, authorization: encodeGrant({ ...terms, signature: await wallet.sign(grantText(terms)) }) }
  }
  const runSession: MachineAccess['runSession'] = async (task, { input, output, errorOutput }) => {
    const { ticket } = await callEdge(edge, hostingApi.session, {
      params: { name },
      ...(await sign({ task })),
    })
    const route = hostingApi.sessionStream
    const stream = await upgradeAt(edge, targetOf(route, { params: { ticket } }), route.upgrade)
    const send = async (): Promise<void> => {
      for await (const bytes of input()) await write(stream, encodeFrame(kinds.input, bytes))
      await write(stream, encodeFrame(kinds.inputEnd))
    }
    // Without the end frame, the machine does not mistake truncated input for complete input.
    send().catch(error => stream.destroy(error))
    let cause: unknown
    try {
      for await (const [kind, bytes] of readFrames(stream))
        if (kind === kinds.exit) return bytes[0] ?? 1
        else await write(kind === kinds.output ? output : errorOutput, bytes)
    } catch (error) {
      cause = error
    }
    const why = cause instanceof Error ? `: ${cause.message}` : ''
    throw new Fault('net/unreachable', `the session with ${machine.edge} was interrupted${why}`, {
      cause,
    })
  }
  return await use({ name, networkId: networkIdOf(chain.addresses), edge, sign, runSession })
}
