// The account of an owner: balance, until when it lasts, and what each site and service cost.

import { useMemo, useState } from 'preact/hooks'
import { type AccountOverview, spendingCsv } from '../client/dashboard/payment-sums.ts'
import { AccountForms } from './account-forms.tsx'
import { Figures } from './figure-row.tsx'
import { inxtText, sumOf } from './format-amounts.ts'
import { dayText, durationText } from './format-text.ts'
import { UseByDay } from './use-by-day.tsx'
import { useAnswer } from './use-polling.tsx'
import { useVisitor } from './wallet/visitor.tsx'

export function Spending() {
  const { visitor } = useVisitor()
  const [typed, setTyped] = useState<string>()
  const [round, setRound] = useState(0)
  const shown = typed ?? visitor?.address
  const query = shown === undefined ? '' : `address=${shown}`
  const { answer, problem } = useAnswer<AccountOverview>('/account', query, round)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const { address } = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement))
    setTyped(`${address}` || undefined)
  }
  return (
    <div class="grid">
      <section class="wide">
        <form onSubmit={submit}>
          <label>
            Account <input name="address" placeholder="that of your wallet" size={44} />
          </label>
          <button type="submit">Show</button>
        </form>
        {problem && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {answer ? <Account account={answer} /> : !problem && <p class="none">Reading the account…</p>}
        {answer && answer.address === visitor?.address && (
          <AccountForms account={answer} inxtWei={visitor.inxtWei} onChange={() => setRound(round + 1)} />
        )}
      </section>
      {answer && (
        <section class="wide">
          <h2>Spending by day</h2>
          <SpendingTable account={answer} />
        </section>
      )}
    </div>
  )
}

function Account({ account }: { readonly account: AccountOverview }) {
  const { balanceWei, dailyMaxWei, fundedUntil, warnsFrom, withdrawal, spending, address } = account
  const isLow = warnsFrom !== null && Date.now() > warnsFrom
  const today = new Date().toISOString().slice(0, 10)
  return (
    <>
      <p class="hash">{address}</p>
      <Figures
        rows={[
          [
            'Balance',
            `${inxtText(balanceWei)} INXT`,
            withdrawal && `${inxtText(withdrawal.wei)} to be withdrawn`,
          ],
          [
            'Funded until',
            fundedUntil === null ? 'not funded' : dayText(fundedUntil),
            fundedUntil !== null && `${durationText(fundedUntil - Date.now())} at least`,
          ],
          ['Today', `${inxtText(sumOf(spending.filter(({ day }) => day === today)))} INXT`],
          ['Last 30 days', `${inxtText(sumOf(spending))} INXT`, `at most ${inxtText(dailyMaxWei)} a day`],
        ]}
      />
      {(fundedUntil === null || isLow) && (
        <p class="problem" role="alert">
          {fundedUntil === null ? 'This account pays no edges yet.' : 'The account is low.'} Deposit INXT here
          with the wallet that owns it, or with <code>inxt account deposit</code>.
        </p>
      )}
    </>
  )
}

function SpendingTable({ account: { address, spending } }: { readonly account: AccountOverview }) {
  const whose = useMemo(() => ({ address }), [address])
  if (spending.length === 0)
    return <p class="none">The sites of this account have cost nothing in the last 30 days.</p>
  return (
    <>
      <UseByDay rows={spending} label="INXT spent on each of the last 30 days" whose={whose} />
      <p>
        <a
          href={`data:text/csv;charset=utf-8,${encodeURIComponent(spendingCsv(spending))}`}
          download={`inxt-${address}.csv`}
        >
          Download as CSV
        </a>
      </p>
    </>
  )
}
