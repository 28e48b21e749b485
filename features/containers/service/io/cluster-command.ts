// Runs a command in a container of a cluster, over the protocol `v5.channel.k8s.io`.
//
// The `Exec` of the client library would buffer any amount of input and output.

import { PassThrough, type Readable } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import { type ClusterApi, pathOf } from './cluster-api.ts'

export interface Execution {
  readonly namespace: string
  readonly pod: string
  readonly container: string
  readonly command: readonly string[]
  readonly hasTerminal?: boolean
  readonly size?: { readonly rows: number; readonly columns: number } | undefined
  readonly input?: Readable
  readonly signal: AbortSignal
  /** The command waits while its output is not read. */
  readonly read: (kind: 'output' | 'errorOutput', source: Readable) => Promise<unknown>
}

const channels = { input: 0, output: 1, errorOutput: 2, status: 3, size: 4, close: 255 }

/** Returns the exit code. Only the owner may read the message of its Fault app/failed. */
export async function runCommand(api: ClusterApi, execution: Execution): Promise<number> {
  const { namespace, pod, container, command, hasTerminal = false, size, input, signal, read } = execution
  const streams = { stdin: `${input !== undefined}`, stdout: 'true', stderr: `${!hasTerminal}` }
  const query = new URLSearchParams(streams)
  query.set('container', container)
  query.set('tty', `${hasTerminal}`)
  for (const word of command) query.append('command', word)
  const output = new PassThrough()
  const errorOutput = new PassThrough()
  let status = ''
  let pause = (): void => {}
  const socket = await api.connect(`${pathOf('Pod', namespace, pod)}/exec?${query}`, (channel, bytes) => {
    if (channel === channels.status) status += bytes
    else if (channel === channels.close || bytes.length === 0) return
    else if (!(channel === channels.output ? output : errorOutput).write(bytes)) pause()
  })
  pause = () => socket.pause()
  for (const one of [output, errorOutput]) {
    one.on('drain', () => socket.resume())
    socket.once('close', () => one.end())
  }
  const end = (): void => socket.terminate()
  signal.addEventListener('abort', end)
  if (signal.aborted) end()
  const send = (channel: number, bytes: Uint8Array): Promise<unknown> =>
    new Promise(resolve => socket.send(Buffer.concat([Uint8Array.of(channel), bytes]), resolve))
  const sendInput = async (source: Readable): Promise<void> => {
    for await (const bytes of source.iterator({ destroyOnReturn: false })) await send(channels.input, bytes)
    await send(channels.close, Uint8Array.of(channels.input))
  }
  if (hasTerminal && size)
    void send(channels.size, Buffer.from(JSON.stringify({ Width: size.columns, Height: size.rows })))
  if (input !== undefined) sendInput(input).catch(end)
  try {
    await Promise.all([read('output', output), read('errorOutput', errorOutput)])
  } finally {
    signal.removeEventListener('abort', end)
    end()
  }
  return exitCodeOf(status)
}

function exitCodeOf(status: string): number {
  if (status === '') throw new Fault('app/failed', 'the connection to the command was interrupted')
  const { status: outcome, reason, details, message } = JSON.parse(status)
  if (outcome === 'Success') return 0
  if (reason === 'NonZeroExitCode') return Number(details.causes[0].message)
  throw new Fault('app/failed', `${message}`)
}
