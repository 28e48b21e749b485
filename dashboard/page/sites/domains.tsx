// The domains that show a site, and what is missing for each of them.

import { useEffect, useState } from 'preact/hooks'
import type { DomainOverview } from '../../overviews/network-overview.ts'
import { Field } from '../controls/fields.tsx'
import { Card, Choice, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Empty, Loading, Problem, Warnings } from '../controls/states.tsx'
import { domainLink, type ListedDomain } from '../domains/domain-state.tsx'
import { NameServers } from '../domains/name-servers.tsx'
import { ReleaseButton } from '../domains/release-button.tsx'
import { useAnswer, useRound } from '../use-polling.tsx'
import { useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { Targets } from './site-health.tsx'
import { recordsLink } from './site-records.tsx'
import type { SiteProps } from './site-state.tsx'

const ways = [
  ['servers', 'Move the DNS'],
  ['records', 'Keep my provider'],
] as const

export function Domains({ site: { name, domains } }: SiteProps) {
  const { result, error, reload } = useOperation('domain.list', {})
  useEffect(() => void (result && reload()), [domains.join()])
  const all = result?.domains ?? []
  const others = all.filter(({ domain, sites }) => sites.includes(name) && !domains.includes(domain))
  const none = result?.isPartial ? 'None of your domains' : 'No domain'
  const add = (
    <OperationButton
      needs="manage"
      label="Add a domain"
      class="main"
      title={`Add a domain to ${name}`}
      confirm="Add"
      operation="domain.claim"
      shown={null}
      input={({ domain = '' }) => ({ domain: domain.trim(), site: name })}
      command={({ domain = '' }) => ({ command: 'domain claim', arguments: [domain.trim(), name] })}
      done="The domain is added."
    >
      <p>
        Its visitors notice nothing until you change its name servers or its records. The next step shows how.
      </p>
      <p>If it shows another site of yours now, it shows {name} from then on.</p>
      <Field label="Domain" name="domain" placeholder="example.com" required />
    </OperationButton>
  )
  return (
    <>
      <Card class="wide" title="Domains" note="A domain that you own can show this site." tools={add}>
        <Problem text={error} retry={reload} />
        {!error && domains.length + others.length === 0 && <Empty title={`${none} shows this site`} />}
        {others.map(({ domain }) => (
          <p key={domain} class="breaks">
            A host of <a href={domainLink(domain)}>{domain}</a> shows it by a SITE record.
          </p>
        ))}
      </Card>
      {domains.map(domain => (
        <Domain key={domain} domain={domain} name={name} listed={all.find(one => one.domain === domain)} />
      ))}
      <Targets matches={({ kind, site }) => kind === 'record' && site === name} />
    </>
  )
}

interface DomainProps {
  readonly domain: string
  readonly name: string
  readonly listed: ListedDomain | undefined
}

function Domain({ domain, name, listed }: DomainProps) {
  const { visitor } = useVisitor()
  const [round, reload] = useRound()
  const query = `${new URLSearchParams({ name: domain, owner: visitor!.address })}`
  const { answer, problem } = useAnswer<DomainOverview>('/domain', query, round, 30_000)
  const isActive = answer?.isServed || answer?.isConfirmedByText
  // The name servers may still be those of another provider.
  const activeText = answer?.isConfirmedByText ? 'Confirmed' : 'Active'
  const isElsewhere = Boolean(answer?.otherServers.length)
  const tools = (
    <>
      <a class="button" href={domainLink(domain)}>
        Details
      </a>
      <a class="button" href={recordsLink(name, domain)}>
        DNS records
      </a>
      <button type="button" onClick={reload}>
        Check again
      </button>
      {listed && <ReleaseButton listed={listed} />}
    </>
  )
  const note = answer && (
    <>
      {isElsewhere && <Badge tone="info">Shows another server</Badge>}
      {isActive && !isElsewhere && <Badge tone="good">{activeText}</Badge>}
      {!isActive && <Badge tone="info">{answer.isAdded ? 'Not delegated yet' : 'Not connected yet'}</Badge>}{' '}
      {answer.isConfirmedByText ? 'A TXT record at your DNS provider confirms it.' : `It ${answer.state}`}
    </>
  )
  return (
    <Card class="wide" title={domain} note={note} tools={tools}>
      <Problem text={problem} />
      {!answer && !problem && <Loading text="Looking the domain up…" />}
      <Warnings texts={answer?.securityProblem ? [`${domain} ${answer.securityProblem}`] : []} />
      {isElsewhere && (
        <p>
          Its records, or those of www, lead to {answer!.otherServers.join(', ')}. To show {name}, replace
          them with a SITE record.
        </p>
      )}
      {answer && !isActive && <Missing {...answer} />}
    </Card>
  )
}

function Missing({ domain, nameServers, records }: DomainOverview) {
  const [way, setWay] = useState<(typeof ways)[number][0]>('servers')
  return (
    <div class="stack">
      <Choice label="Way to connect" choices={ways} value={way} choose={setWay} />
      {way === 'servers' ? (
        <ol class="stack">
          <li>
            <p>
              If the domain has records, such as those for mail, <a href="#domains/import">import them</a>{' '}
              first.
            </p>
          </li>
          <li>
            <p>Enter these name servers at the registrar.</p>
            <NameServers domain={domain} servers={nameServers} />
          </li>
        </ol>
      ) : (
        <div>
          <p>Add these records at your DNS provider. The TXT record comes first, and must stay.</p>
          <Table heads={['Name', 'Type', 'Data']}>
            {records.map(({ name, type, data }) => (
              <tr key={`${type} ${data}`}>
                <td class="hash">{name}</td>
                <td>{type}</td>
                <td class="hash">{data}</td>
              </tr>
            ))}
          </Table>
        </div>
      )}
    </div>
  )
}
