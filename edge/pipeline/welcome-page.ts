// The start page of an open network: how to publish, how to run an edge, and what that costs.
//
// Any stranger can run an edge and serve this page, so it has no script, form or link, and never asks for a wallet.

import { amountText, priceText } from '../../base/text/token-amount.ts'
import { escapeHtml, textPage } from '../error-page.ts'
import type { IngressResponse } from '../semantics/message.ts'

/** All amounts are in units of 1e-18. */
export interface NetworkPrices {
  /** Yearly rents in INXT for labels of 1, 2, 3, 4, and 5 or more characters. */
  readonly rents: readonly bigint[]
  readonly stake: bigint
  /** ETH for one INXT, and the INXT in stock. Undefined if the network sells none. */
  readonly shop: { readonly price: bigint; readonly stock: bigint } | undefined
}

export interface Welcome {
  /** Domain or URL that serves the profile. */
  readonly source: string
  /** Whether the profile names an Ethereum endpoint. */
  readonly hasEndpoint: boolean
  /** Name or id of the chain. */
  readonly chain: string
  readonly contact: string
  /** Undefined while the chain does not answer. */
  readonly prices: NetworkPrices | undefined
}

const paragraph = (text: string): string => `<p>${escapeHtml(text)}</p>`
const commands = (...lines: string[]): string =>
  `<pre>${lines.map(line => `<code>${escapeHtml(line)}</code>`).join('\n')}</pre>`

export function welcomePage(suffix: string, welcome: Welcome): IngressResponse {
  const { source, hasEndpoint, chain, contact, prices } = welcome
  const network = hasEndpoint ? source : `${source} --rpc "$RPC_URL"`
  const isForSale = (prices?.shop?.stock ?? 0n) > 0n
  const funds = isForSale ? 'ETH' : 'INXT and ETH'
  const offer = isForSale ? ' The command offers to buy the INXT that it needs.' : ''
  const parts = [
    paragraph(
      `Anybody can publish a site here, such as mysite.${suffix}, or run one of its servers, the edges. ` +
        'You need the command inxt. Install it from a release file of INXT, not by its name from a registry.',
    ),
    hasEndpoint ? '' : paragraph(`First set RPC_URL to a JSON-RPC endpoint of ${chain}.`),
    '<h2>Publish a site</h2>',
    commands(`inxt network add ${network}`, `inxt network use ${suffix}`, 'inxt wallet new'),
    paragraph(
      `Send ${funds} to the new wallet, on ${chain}. Then publish a folder under a free name.${offer}`,
    ),
    commands('inxt publish ./site mysite'),
    '<h2>Run an edge</h2>',
    paragraph('A new edge earns nothing until owners of sites allow it to bill their accounts.'),
    paragraph('On a Linux server with a public address, and the open ports 53, 80, 443 and 4001:'),
    commands(`sudo inxt edge join ${network}`),
    paragraph(`It creates a wallet for the edge, and waits until you have sent ${funds} to it.${offer}`),
    '<h2>Prices</h2>',
    prices === undefined
      ? paragraph('This edge cannot read the prices now. The commands show them before you pay.')
      : priceList(prices) + paragraph('Each transaction also costs gas in ETH.'),
    contact === '' ? '' : `<h2>Contact</h2>\n${paragraph(`The operator of this edge: ${contact}`)}`,
  ]
  return textPage(
    `${suffix} is an open INXT network`,
    parts.filter(Boolean).join('\n'),
    'This page comes from one of the edges. It never asks for a wallet, a key or a passphrase.',
  )
}

function priceList({ rents, stake, shop }: NetworkPrices): string {
  const lengths = ['1 character', '2 characters', '3 characters', '4 characters', '5 or more characters']
  const rows = [
    ...rents.map((rent, i) => [`Name of ${lengths[i]}`, `${amountText(rent)} INXT a year`]).reverse(),
    ['Stake of an edge, returned after it leaves', `${amountText(stake)} INXT`],
    ...(shop ? [['1 INXT in the shop', shop.stock > 0n ? `${priceText(shop.price)} ETH` : 'sold out']] : []),
  ]
  return `<table>${rows.map(([what, price]) => `<tr><th scope="row">${what}<td>${price}`).join('\n')}</table>`
}
