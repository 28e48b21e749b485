// Questions and warnings for the visitor of the page.

import * as v from 'valibot'
import { parse } from '../../base/schema.ts'
import type { Ask } from '../../client/operations/question.ts'
import { askIfAboveShown } from '../../client/wallet/cost-consent.ts'
import type { ConfirmCost } from '../../client/wallet/gas-cost.ts'
import { consentMethod } from '../overviews/action-events.ts'
import type { ActionContext } from './action-context.ts'

type Page = Pick<ActionContext['page'], 'askWallet' | 'emit'>

export function dialogWith(page: Page) {
  const ask: Ask = async question =>
    (await page.askWallet(consentMethod, [question]).catch(() => false)) === true
  return { ask, onWarning: (warning: string): void => page.emit({ warning }) }
}

const wei = v.pipe(v.string(), v.regex(/^\d{1,78}$/))
const shownCost = v.object({ rentWei: wei, gasWei: wei })

/** Returns the `confirm` of a publication whose plan the page has shown. Fault input/invalid. */
export function confirmShownCost(page: Page, field: unknown): ConfirmCost {
  const shown = parse(shownCost, field, 'input/invalid', 'the shown cost')
  const amounts = { rentWei: BigInt(shown.rentWei), gasWei: BigInt(shown.gasWei) }
  return cost => askIfAboveShown(cost, amounts, dialogWith(page))
}
