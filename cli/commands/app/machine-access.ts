// The owner's private way to a machine that runs an application: signed requests, and sessions with streams.

import { createHash } from 'node:crypto'
import type { Writable } from 'node:stream'
import { hostingApi, type SessionRequest } from '../../../base/api/hosting.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { readApplication } from '../../../client/applications/read-application.ts'
import { PrivateEdges } from '../../../client/io/private-edges.ts'
import { commandRoot, encodeGrant, grantText } from '../../../registry-contract/signed/upload-grant.ts'
import { write } from '../../../services/hosting/io/write-stream.ts'
import { encodeFrame, kinds, readFrames, sessionService } from '../../../services/hosting/session-frames.ts'
import { type AccountOptions, findEdges, openChainFor } from '../../open-chain.ts'
import { printWarning } from '../../terminal.ts'
import { refuseEarly } from '../refuse-early.ts'

export interface MachineOptions extends AccountOptions {
  machine?: string
}

export interface MachineAccess {
  readonly edge: EdgeEndpoint
  /** Returns the body of a request for this machine, and the grant for it. */
  sign<Fields extends object>(
    fields: Fields,
  ): Promise<{ body: { machine: string } & Fields; authorization: string }>
  /** Returns the exit code. Fault net/unreachable if the session breaks off. */
  runSession(task: SessionRequest['task'], streams: Streams): Promise<number>
}

interface Streams {
  /** It is called once the machine has accepted the session. */
  readonly input: () => AsyncIterable<Uint8Array> | readonly Uint8Array[]
  readonly output: Writable
  readonly errorOutput: Writable
}

const grantMs = 60_000

export async function withMachine<T>(
  name: string,
  options: MachineOptions,
  use: (access: MachineAccess) => Promise<T>,
): Promise<T> {
  await refuseEarly(options, 'command', name)
  const network = await findEdges(options)
  const { machines } = await readApplication(network, name)
  const machine = machines.find(
    ({ edge, state, services }) =>
      (services !== undefined || ['running', 'failing'].includes(state)) &&
      (options.machine ?? edge) === edge,
  )
  const found = network.edges.find(({ address }) => address === machine?.edge)
  if (machine === undefined || found === undefined)
    throw new Fault('app/failed', `${options.machine ?? 'no machine'} runs ${name} at the moment`, {
      hint: `See its machines: inxt app status ${name}`,
    })
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  await using channel = await PrivateEdges.open(chain)
  const { edges, holder } = await channel.wayTo([found], printWarning)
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
    const stream = await channel.connect(machine.peer, sessionService, ticket)
    const send = async (): Promise<void> => {
      for await (const bytes of input()) await write(stream, encodeFrame(kinds.input, bytes))
      await write(stream, encodeFrame(kinds.inputEnd))
    }
    // Without the frame for its end, the machine does not take a part of the input for the whole.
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
    throw new Fault('net/unreachable', `the session with ${machine.edge} broke off before its end${why}`, {
      cause,
    })
  }
  return await use({ edge, sign, runSession })
}
