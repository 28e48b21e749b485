// The account of an owner: balance, until when it lasts, and what each site and service cost.

import { useState } from 'preact/hooks'
import { submitting } from '../../../dashboard/page/controls/fields.tsx'
import { Card, Heading } from '../../../dashboard/page/controls/layout.tsx'
import { Empty, Loading, Problem } from '../../../dashboard/page/controls/states.tsx'
import { Figures } from '../../../dashboard/page/figure-row.tsx'
import { inxtText } from '../../../dashboard/page/format-amounts.ts'
import { dayText } from '../../../dashboard/page/format-text.ts'
import { useAnswer, useRound } from '../../../dashboard/page/use-polling.tsx'
import { ActionSteps, useAction } from '../../../dashboard/page/wallet/action.tsx'
import { useVisitor } from '../../../dashboard/page/wallet/visitor.tsx'
import { type AccountDetails, type AccountOverview, spendingCsv } from '../overviews/payment-sums.ts'
import { AccountForms } from './account-forms.tsx'
import { sumOf } from './day-sums.ts'
import { UseByDay } from './use-by-day.tsx'

export function Spending() {
  const { visitor } = useVisitor()
  const [typed, setTyped] = useState<string>()
  const [round, reload] = useRound()
  const shown = typed ?? visitor?.address
  const query = shown === undefined ? '' : `address=${shown}`
  const { answer, problem } = useAnswer<AccountOverview>('/account', query, round)
  const submit = submitting(({ address }) => setTyped(address?.trim() || undefined))
  const isOwn = answer !== undefined && answer.address === visitor?.address
  return (
    <>
      <Heading title="Spending" note={answer && <span class="hash">{answer.address}</span>}>
        <form class="toolbar" onSubmit={submit}>
          <input name="address" aria-label="Account" placeholder="Another account: 0x…" />
          <button type="submit">Show</button>
        </form>
      </Heading>
      <Problem text={problem} retry={reload} />
      {!answer && !problem && <Loading text="Reading the account…" />}
      {answer && (
        <div class="grid">
          <section class="wide stack" aria-label="Account">
            {answer.missingBills && <p class="notice">{answer.missingBills}</p>}
            <Account account={answer} />
            {isOwn && <AccountForms account={answer} inxtWei={visitor!.inxtWei} onChange={reload} />}
          </section>
          <Card class="wide" title="Spending by day">
            {isOwn ? (
              <OwnSpending key={answer.address} account={answer} />
            ) : (
              <SpendingTable address={answer.address} spending={answer.spending} />
            )}
          </Card>
        </div>
      )}
    </>
  )
}

function Account({ account }: { readonly account: AccountOverview }) {
  const { balanceWei, dailyMaxWei, fundedUntil, isLow, withdrawal, spending } = account
  const today = new Date().toISOString().slice(0, 10)
  return (
    <>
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
            fundedUntil !== null && 'even if edges bill the maximum',
          ],
          ['Billed for today', `${inxtText(sumOf(spending.filter(({ day }) => day === today)))} INXT`],
          [
            'Billed for 30 days',
            `${inxtText(sumOf(spending))} INXT`,
            dailyMaxWei !== '0' && `at most ${inxtText(dailyMaxWei)} a day`,
          ],
        ]}
      />
      {(fundedUntil === null || isLow) && (
        <p class="notice">
          {fundedUntil === null ? 'This account pays no edges yet.' : 'The account is low.'} Deposit INXT here
          with the wallet that owns it.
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
      class={label === 'Drop' ? 'small' : ''}
      disabled={action.isRunning}
      onClick={async () => (await action.run(name, fields)) && review()}
    >
      {label}
    </button>
  )
  return (
    <div class="stack">
      <p class="buttons">
        <button type="button" class="main" disabled={action.isRunning} onClick={review}>
          Show sites and edges
        </button>
        {details && button('Choose edges again', 'allow-edges', {})}
        {details?.unaccepted.map(name => button(`Pay for ${name}`, 'accept-name', { name }))}
      </p>
      <ActionSteps action={action} />
      {details && details.debtWei !== '0' && (
        <p class="notice">The account owes edges {inxtText(details.debtWei)} INXT more than it has.</p>
      )}
      {details?.expectedUntil && (
        <p>If this use continues, the balance lasts until {dayText(details.expectedUntil)}.</p>
      )}
      {details && <p>Only visits to the edges below are billed. "Choose edges again" may add others.</p>}
      {!details && <p>"Show sites and edges" adds the use that edges have not billed yet.</p>}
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
    </div>
  )
}

function SpendingTable({ address, spending }: Pick<AccountOverview, 'address' | 'spending'>) {
  if (spending.length === 0) return <Empty title="Nothing was billed in the last 30 days" />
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
