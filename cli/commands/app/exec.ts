// `inxt app exec`: runs a command in a container of an application, on a machine that runs it.

import { hostingApi } from '../../../base/api/hosting.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { printJson } from '../../terminal.ts'
import { type MachineOptions, withMachine } from './machine-access.ts'

interface ExecOptions extends MachineOptions {
  json: boolean
  service: string
  interactive: boolean
  tty: boolean
}

/** This is longer than the machine lets a command run. */
const timeoutMs = 70_000

/** The exit code is that of the command. */
export async function appExec(name: string, command: readonly string[], options: ExecOptions): Promise<void> {
  const { service, tty: hasTerminal } = options
  const { stdin, stdout, stderr } = process
  const isSession = options.interactive || hasTerminal
  if (isSession && options.json)
    throw new Fault('input/invalid', '--json does not work with --interactive or --tty')
  process.exitCode = await withMachine(name, options, async ({ edge, sign, runSession }) => {
    if (isSession) {
      // The terminal in the container echoes the keys, and handles Ctrl-C.
      const input = () => (hasTerminal && stdin.isTTY ? stdin.setRawMode(true) : stdin)
      const size = hasTerminal && stdout.isTTY ? { rows: stdout.rows, columns: stdout.columns } : undefined
      const task = { kind: 'command', service, command: [...command], hasTerminal, size } as const
      return runSession(task, { input, output: stdout, errorOutput: stderr }).finally(() => stdin.destroy())
    }
    const request = await sign({ service, command: [...command] })
    const answer = await callEdge(edge, hostingApi.command, { params: { name }, ...request, timeoutMs })
    if (options.json) printJson({ edge: edge.address, ...answer })
    else {
      stdout.write(answer.stdout)
      stderr.write(answer.stderr)
    }
    return answer.code
  })
}
