// The checks of `inxt doctor` for the web server in front of the edge on this machine.

import { once } from 'node:events'
import { connect } from 'node:net'
import { withoutFault } from '../../base/fault.ts'
import {
  type Checks,
  failed,
  notApplicable,
  notChecked,
  ok,
  warning,
} from '../../client/checks/check-result.ts'
import type { Settings } from '../../config/all-settings.ts'
import { overlayListenAddress } from '../../services/edge-context.ts'
import { readNginxSetup } from './nginx-sites.ts'
import { behindCommand } from './taken-port.ts'

export const webServerCheck = 'web server'

const answerMs = 5000
const thisMachine = { isRoot: process.getuid?.() === 0, readNginxSetup, accepts }

export async function checkWebServer(settings: Settings, machine = thisMachine): Promise<Checks> {
  const server = settings['http.behind']
  if (server === '') return notApplicable
  const hasTls = settings['http.tlsPort'] !== 0
  const needsSetup = server === 'nginx' && hasTls
  const setup = needsSetup ? await machine.readNginxSetup().catch(withoutFault) : undefined
  // `nginx -t` misses a site that competes with the `stream` block for port 443.
  const file = setup?.sites.flatMap(({ listens }) => listens).find(({ port }) => port === 443)?.file
  const rerun = `Run \`${behindCommand(server, settings)}\`.`
  for (const port of hasTls ? [80, 443] : [80]) {
    if (await machine.accepts(overlayListenAddress(settings), port)) continue
    const what = `${server} does not answer at port ${port}, so visitors cannot reach this edge`
    const start = `Run \`sudo systemctl restart ${server}\`. If that fails, see \`sudo journalctl -u ${server}\`.`
    return [failed(webServerCheck, what, file === undefined ? start : rerun)]
  }
  if (needsSetup && setup === undefined)
    return [
      machine.isRoot
        ? notChecked(
            webServerCheck,
            'nginx answers, but its sites cannot be read',
            '`sudo nginx -T` shows them.',
          )
        : ok(webServerCheck, 'nginx answers; `sudo inxt doctor` also reads its sites'),
    ]
  if (file === undefined) return [ok(webServerCheck, `${server} answers`)]
  return [warning(webServerCheck, `${file} listens at port 443, so nginx cannot reload or restart`, rerun)]
}

async function accepts(address: string, port: number): Promise<boolean> {
  const socket = connect(port, address)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(answerMs) })
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
