// Runs the dashboard of https://SUFFIX/ in a child process of the edge, from the first sign-in until nobody uses it.
// Hashing a folder there does not delay the edge's main thread, and the memory is returned afterwards.

import { type ChildProcess, fork } from 'node:child_process'
import { connect } from 'node:net'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../base/fault.ts'
import { envWithCompileCache } from '../../base/io/compile-cache.ts'
import type { OwnEdge } from '../../base/io/own-edge.ts'
import { notSignedIn } from '../../daemon/http/team-dashboard.ts'
import { forwardRequest } from '../../edge/io/forward-request.ts'
import type { StreamRequest } from '../../edge/io/serve-stream.ts'
import { fieldValue, type IngressResponse } from '../../edge/semantics/message.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import { fileResponse, type PageFiles, readPageFiles } from './page-files.ts'

const program = fileURLToPath(new URL('./team-main.ts', import.meta.url))
/** An open page sends a request at least once a minute, also in the background. */
const idleMs = 10 * 60_000

export interface TeamOptions extends DashboardOptions {
  readonly ownEdge: OwnEdge
}

interface Running {
  readonly child: ChildProcess
  readonly port: Promise<number>
  readonly idle: NodeJS.Timeout
}

export class TeamProcess {
  readonly #options: TeamOptions
  #files: PageFiles | undefined
  #running: Running | undefined

  constructor(options: TeamOptions) {
    this.#options = options
  }

  /** Faults: wallet/refused, net/unreachable, edge/failed, and those of `readPageFiles`. */
  async answer(request: StreamRequest): Promise<IngressResponse> {
    const { method, target, fields } = request
    if (method === 'GET' || method === 'HEAD') {
      this.#files ??= await readPageFiles()
      const file = await fileResponse(
        this.#files,
        target.split('?')[0]!,
        fieldValue(fields, 'accept-encoding'),
      )
      if (file !== undefined) return file
    }
    if (method === 'POST' && target === '/sign-in/text') this.#running ??= this.#start()
    if (this.#running === undefined) throw notSignedIn()
    const { port, idle } = this.#running
    const response = await forwardRequest(
      connect({ host: '127.0.0.1', port: await port, noDelay: true }),
      request,
    )
    if (response.status === 200) idle.refresh()
    return response
  }

  stop(): void {
    if (this.#running?.child.connected) this.#running.child.disconnect()
    clearTimeout(this.#running?.idle)
    this.#running = undefined
  }

  #start(): Running {
    const child = fork(program, { execArgv: ['--max-semi-space-size=4'], env: envWithCompileCache() })
    const { promise: port, resolve, reject } = Promise.withResolvers<number>()
    const end = (): void => {
      reject(
        new Fault('edge/failed', 'The dashboard did not start.', { hint: "The edge's log has the cause." }),
      )
      if (this.#running?.child === child) this.stop()
    }
    child.once('message', resolve).on('error', end).on('exit', end)
    // The options may name an endpoint with a password, which a command line would show.
    child.once('spawn', () => child.send(this.#options))
    return { child, port, idle: setTimeout(end, idleMs).unref() }
  }
}
