// What the owner of an account can do with it: deposit, set the daily maximum, withdraw.

import type { ComponentChildren } from 'preact'
import { submitting } from '../../../dashboard/page/controls/fields.tsx'
import { inxtText } from '../../../dashboard/page/format-amounts.ts'
import { timeText } from '../../../dashboard/page/format-text.ts'
import { type ActionState, ActionSteps, useAction } from '../../../dashboard/page/wallet/action.tsx'
import type { AccountOverview } from '../overviews/payment-sums.ts'

interface AccountFormsProps {
  readonly account: AccountOverview
  /** Wallet balance. */
  readonly inxtWei: string
  readonly onChange: () => void
}

export function AccountForms({ account: { dailyMaxWei, withdrawal }, inxtWei, onChange }: AccountFormsProps) {
  const action = useAction()
  const shared = { action, onChange }
  return (
    <>
      <AmountForm {...shared} name="deposit" label="Add INXT to the account" button="Deposit" isNeeded>
        Your wallet has {inxtText(inxtWei)} INXT.
      </AmountForm>
      {dailyMaxWei !== '0' && (
        <details>
          <summary>Change the daily maximum, or withdraw</summary>
          <AmountForm
            {...shared}
            name="set-daily-max"
            label="INXT that edges may bill per day"
            button="Change"
            isNeeded
          >
            All edges together bill at most {inxtText(dailyMaxWei)} INXT a day now.
          </AmountForm>
          <AmountForm {...shared} name="withdraw" label="INXT to withdraw" button="Withdraw">
            {withdrawalText(withdrawal)}
          </AmountForm>
        </details>
      )}
      <ActionSteps action={action} />
    </>
  )
}

function withdrawalText(withdrawal: AccountOverview['withdrawal']): string {
  if (withdrawal === null)
    return 'Leave it empty for everything. Edges collect what they earned before you get the rest.'
  const amount = `${inxtText(withdrawal.wei)} INXT`
  if (withdrawal.at <= Date.now()) return `Leave it empty to get ${amount} now.`
  return `${amount} can be withdrawn from ${timeText(withdrawal.at)} on.`
}

interface AmountFormProps {
  /** Name of the server action that the form runs. */
  readonly name: string
  readonly label: string
  readonly button: string
  readonly isNeeded?: boolean
  readonly action: ActionState
  readonly onChange: () => void
  readonly children: ComponentChildren
}

function AmountForm({ name, label, button, isNeeded = false, action, onChange, children }: AmountFormProps) {
  const submit = submitting(async ({ amount }, form) => {
    if ((await action.run(name, { amount })) === undefined) return
    form.reset()
    onChange()
  })
  return (
    <form class="amount" onSubmit={submit}>
      <label>
        {label}
        <input name="amount" inputMode="decimal" autocomplete="off" required={isNeeded} size={12} />
      </label>
      <button type="submit" disabled={action.isRunning}>
        {button}
      </button>
      <p class="soft">{children}</p>
    </form>
  )
}
