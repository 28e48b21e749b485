// The account of an owner: balance, until when it lasts, and what each site and service cost.

import { useState } from 'preact/hooks'
import {
  type AccountDetails,
  type AccountOverview,
  spendingCsv,
  type UseOfDay,
} from '../client/dashboard/payment-sums.ts'
import { AccountForms } from './account-forms.tsx'
import { Figures } from './figure-row.tsx'
import { inxtText, sumOf } from './format-amounts.ts'
import { dayText } from './format-text.ts'
import { UseByDay } from './use-by-day.tsx'
import { useAnswer } from './use-polling.tsx'
import { ActionSteps, useAction } from './wallet/action.tsx'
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
          {answer.address === visitor?.address ? (
            <OwnSpending key={answer.address} account={answer} />
          ) : (
            <SpendingTable address={answer.address} spending={answer.spending} />
          )}
        </section>
      )}
    </div>
  )
}

function Account({ account }: { readonly account: AccountOverview }) {
  const { balanceWei, dailyMaxWei, fundedUntil, isLow, withdrawal, spending, address } = account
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
            fundedUntil !== null && 'even if edges take all they may',
          ],
          ['Billed for today', `${inxtText(sumOf(spending.filter(({ day }) => day === today)))} INXT`],
          [
            'Billed for 30 days',
            `${inxtText(sumOf(spending))} INXT`,
            `at most ${inxtText(dailyMaxWei)} a day`,
          ],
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

/** The statements of the edges need a signature, so the page reads them only when the owner asks. */
function OwnSpending({ account: { address, spending } }: { readonly account: AccountOverview }) {
  const action = useAction()
  const [details, setDetails] = useState<AccountDetails>()
  const review = async (): Promise<void> => setDetails((await action.run('review-account', {})) ?? details)
  const button = (label: string, name: string, fields: object) => (
    <button
      type="button"
      disabled={action.isRunning}
      onClick={async () => (await action.run(name, fields)) && review()}
    >
      {label}
    </button>
  )
  return (
    <>
      <p class="buttons">
        <button type="button" class="main" disabled={action.isRunning} onClick={review}>
          Show sites and edges
        </button>
        {details && button('Choose edges anew', 'allow-edges', {})}
        {details?.unaccepted.map(name => button(`Pay for ${name}`, 'accept-name', { name }))}
      </p>
      <ActionSteps action={action} />
      {details?.expectedUntil && (
        <p>If this use continues, the balance lasts until {dayText(details.expectedUntil)}.</p>
      )}
      <SpendingTable address={address} spending={details?.spending ?? spending} />
      {details && (
        <ul class="files" aria-label="Edges that may bill">
          {details.edges.map(({ entry, address: edge, capWei, weekWei, remarks }) => (
            <li key={entry}>
              {edge || `Entry ${entry}`}: {inxtText(weekWei)} INXT in the last week,{' '}
              {capWei === '0' ? 'dropped' : `at most ${inxtText(capWei)} a period`}.{' '}
              <b>{remarks.join('; ')}</b>{' '}
              {capWei !== '0' && button('Drop', 'drop-edge', { edge: `${entry}` })}
            </li>
          ))}
        </ul>
      )}
    </>
  )
}

function SpendingTable({
  address,
  spending,
}: {
  readonly address: string
  readonly spending: readonly UseOfDay[]
}) {
  if (spending.length === 0) return <p class="none">There are no costs to show for the last 30 days.</p>
  return (
    <>
      <UseByDay rows={spending} label="INXT spent on each of the last 30 days" />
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
