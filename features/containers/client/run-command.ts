// Runs a command in a container of an application, on a machine that runs it.

import { callEdge } from '../../../base/io/edge-client.ts'
import { hostingApi } from '../api.ts'
import { type MachineRequest, withMachine } from './machine-access.ts'

export interface CommandRequest extends MachineRequest {
  /** Program and arguments, not interpreted by a shell. */
  readonly command: readonly string[]
  /** Defaults to the first service of the Compose file. */
  readonly service?: string | undefined
}

export interface CommandResult {
  /** The address of the machine. */
  readonly edge: string
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Longer than the machine's own command timeout. */
const timeoutMs = 70_000

/** Runs a command in a container, and returns its output, whatever the exit code. Faults: access/denied, app/*. */
export function runInApplication(request: CommandRequest): Promise<CommandResult> {
  const { service = '', command } = request
  return withMachine(request, async ({ name, edge, sign }) => {
    const signed = await sign({ service, command: [...command] })
    const answer = await callEdge(edge, hostingApi.command, { params: { name }, ...signed, timeoutMs })
    return { edge: edge.address, ...answer }
  })
}
