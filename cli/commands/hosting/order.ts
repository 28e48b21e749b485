// `inxt app start`, `stop` and `restart`.

import { controlApplication } from '../../../client/hosting/order-services.ts'
import type { ServiceOrder } from '../../../services/hosting/api.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'

interface OrderOptions extends AccountOptions {
  readonly json: boolean
  readonly service?: string
  readonly timeout: number
}

export async function appOrder(
  action: ServiceOrder['action'],
  name: string,
  options: OrderOptions,
): Promise<void> {
  const { service, json, timeout } = options
  const request = { ...(await requestFor(options)), site: name, deadlineMs: 1000 * timeout }
  const terminal = json ? quiet : createTerminal()
  terminal.line()
  const { machines } = await controlApplication({ ...request, action, service })
  if (json) return printJson({ name, action, machines })
  const start = `inxt app start ${name}${service === undefined ? '' : ` --service ${service}`}`
  if (action === 'stop') terminal.line(`\n  It stays stopped until the next deployment, or until: ${start}`)
  terminal.line()
}
