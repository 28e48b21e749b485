// `inxt app start`, `stop` and `restart`.

import type { AccountOptions } from '../../../cli/open-chain.ts'
import { requestFor } from '../../../cli/request-for.ts'
import { createTerminal, printJson, quiet } from '../../../cli/terminal.ts'
import type { ServiceOrder } from '../api.ts'
import { controlApplication } from '../client/order-services.ts'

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
