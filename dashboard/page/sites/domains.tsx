// The domains that show a site, and what is missing for each of them.

import { useState } from 'preact/hooks'
import { secondServerHint } from '../../../base/text/second-server-hint.ts'
import type { DomainOverview } from '../../overviews/network-overview.ts'
import { Check, Copyable, Field } from '../controls/fields.tsx'
import { Card, Choice, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Empty, Loading, Problem, Warnings } from '../controls/states.tsx'
import { useAnswer, useRound } from '../use-polling.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { Targets } from './site-health.tsx'
import type { SiteProps } from './site-state.tsx'

const ways = [
  ['servers', 'Move the DNS'],
  ['records', 'Keep my provider'],
] as const

export function Domains({ site: { name, domains } }: SiteProps) {
  const add = (
    <OperationButton
      needs="manage"
      label="Add a domain"
      class="main"
      title={`Add a domain to ${name}`}
      confirm="Add"
      operation="domain.claim"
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
        {domains.length === 0 && <Empty title="No domain shows this site" />}
      </Card>
      {domains.map(domain => (
        <Domain key={domain} domain={domain} name={name} />
      ))}
      <Targets matches={({ kind, site }) => kind === 'record' && site === name} />
    </>
  )
}

function Domain({ domain, name }: { readonly domain: string; readonly name: string }) {
  const { visitor } = useVisitor()
  const [round, reload] = useRound()
  const query = `name=${domain}&owner=${visitor!.address}`
  const { answer, problem } = useAnswer<DomainOverview>('/domain', query, round, 30_000)
  const isActive = answer?.isServed || answer?.isConfirmedByText
  // The name servers may still be those of another provider.
  const activeText = answer?.isConfirmedByText ? 'Confirmed' : 'Active'
  const tools = (
    <>
      <a class="button" href={`#sites/${name}/dns/${domain}`}>
        DNS records
      </a>
      <button type="button" onClick={reload}>
        Check again
      </button>
      <OperationButton
        needs="dns"
        label="Remove"
        title={`Remove ${domain}`}
        isDangerous
        typed={domain}
        operation="domain.release"
        input={({ dropMx }) => ({ domain, dropMx: dropMx !== undefined })}
        command={({ dropMx }) => ({
          command: 'domain release',
          arguments: [domain],
          options: { 'drop-mx': dropMx !== undefined },
        })}
        done={`${domain} is removed.`}
      >
        <p>
          The edges stop answering for {domain}, with all its records. If they are its name servers, its sites
          and its mail stop working.
        </p>
        <Check name="dropMx" label="Remove it even if mail may still depend on its MX records" />
      </OperationButton>
    </>
  )
  const note = answer && (
    <>
      <Badge tone={isActive ? 'good' : 'warning'}>{isActive ? activeText : 'Not connected yet'}</Badge>{' '}
      {answer.isConfirmedByText ? 'A TXT record at your DNS provider confirms it.' : `It ${answer.state}`}
    </>
  )
  return (
    <Card class="wide" title={domain} note={note} tools={tools}>
      <Problem text={problem} />
      {!answer && !problem && <Loading text="Looking the domain up…" />}
      <Warnings texts={answer?.securityProblem ? [`${domain} ${answer.securityProblem}`] : []} />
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
            <p>If the domain has records, such as those for mail, import them first.</p>
            <Copyable text={`inxt domain import ${domain}`} />
          </li>
          <li>
            <p>
              Enter these name servers at the registrar. Only names that end in {domain} need their addresses.
            </p>
            <Table heads={['Name server', 'Addresses']}>
              {nameServers.map(({ host, addresses }) => (
                <tr key={host}>
                  <td class="hash">{host}</td>
                  <td class="hash">{addresses.join(', ')}</td>
                </tr>
              ))}
            </Table>
            {secondServerHint(nameServers) && <small>{secondServerHint(nameServers)}</small>}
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
