// `inxt app exec`: runs a command in a container of an application, on a machine that runs it.

import { Fault } from '../../../base/fault.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { requestFor } from '../../../cli/request-for.ts'
import { printJson } from '../../../cli/terminal.ts'
import { withMachine } from '../client/machine-access.ts'
import { runInApplication } from '../client/run-command.ts'

interface ExecOptions extends AccountOptions {
  machine?: string
  json: boolean
  service: string
  interactive: boolean
  tty: boolean
}

/** Exits with the command's exit code. */
export async function appExec(name: string, command: readonly string[], options: ExecOptions): Promise<void> {
  const { service, machine, tty: hasTerminal } = options
  const { stdin, stdout, stderr } = process
  const isSession = options.interactive || hasTerminal
  if (isSession && options.json)
    throw new Fault('input/invalid', '--json does not work with --interactive or --tty')
  const request = { ...(await requestFor(options)), site: name, machine }
  if (isSession) {
    // The terminal in the container echoes the keys, and handles Ctrl-C.
    const input = () => (hasTerminal && stdin.isTTY ? stdin.setRawMode(true) : stdin)
    const size = hasTerminal && stdout.isTTY ? { rows: stdout.rows, columns: stdout.columns } : undefined
    const task = { kind: 'command', service, command: [...command], hasTerminal, size } as const
    process.exitCode = await withMachine(request, ({ runSession }) =>
      runSession(task, { input, output: stdout, errorOutput: stderr }).finally(() => stdin.destroy()),
    )
    return
  }
  const result = await runInApplication({ ...request, service, command })
  process.exitCode = result.code
  if (options.json) return printJson(result)
  stdout.write(result.stdout)
  stderr.write(result.stderr)
}
