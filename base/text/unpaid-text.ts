// Why an edge refuses a site as unpaid, and the command that ends it.

const texts = {
  balance: ['the account is empty', 'inxt account deposit AMOUNT'],
  cap: ['the usage is above the cap of the edge', 'inxt account allow --cover'],
  prices: ['the prices of the edge are above those that the account accepts', 'inxt account allow --cover'],
  'daily-max': ['the account has reached its daily maximum', 'inxt account set --daily-max AMOUNT'],
  edge: ['the edge may not bill the account', 'inxt account allow EDGE --cover'],
  name: ['the account does not pay for this name', 'inxt account accept SITE'],
} as const

export type UnpaidCause = keyof typeof texts

/** An unknown cause gets a general text. Without `edge`, the command is one that names the edge. */
export function unpaidText(cause: string | undefined, site: string, edge?: string) {
  const [reason, command] = Object.hasOwn(texts, cause ?? '')
    ? texts[cause as UnpaidCause]
    : ['the account does not cover the usage', 'inxt account review']
  if (cause !== 'edge') return { reason, command: command.replace('SITE', site) }
  return { reason, command: edge ? command.replace('EDGE', edge) : 'inxt account show' }
}
