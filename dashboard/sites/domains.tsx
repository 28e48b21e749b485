// Domains that show a site: a new claim, and what is missing for each existing one.

import { useEffect, useState } from 'preact/hooks'
import type { DomainOverview } from '../../client/dashboard/network-overview.ts'
import type { OwnSite } from '../../client/own-sites.ts'
import { ask } from '../api.ts'
import { ActionSteps, useAction } from '../wallet/action.tsx'
import { useVisitor } from '../wallet/visitor.tsx'

interface DomainsProps {
  readonly site: OwnSite
  readonly onChange: () => void
}

export function Domains({ site: { name, domains }, onChange }: DomainsProps) {
  const action = useAction()
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    const domain = `${new FormData(form).get('domain')}`
    if ((await action.run('claim-domain', { domain, name })) === undefined) return
    form.reset()
    onChange()
  }
  return (
    <>
      {domains.length === 0 && <p class="soft">No domain shows this site. You can add one that you own.</p>}
      {domains.map(domain => (
        <Domain key={domain} domain={domain} />
      ))}
      <form onSubmit={submit}>
        <label>
          Domain <input name="domain" placeholder="example.com" required size={20} />
        </label>
        <button type="submit" disabled={action.isRunning}>
          Add
        </button>
      </form>
      <ActionSteps action={action} />
    </>
  )
}

function Domain({ domain }: { readonly domain: string }) {
  const { visitor } = useVisitor()
  const [found, setFound] = useState<DomainOverview>()
  const [problem, setProblem] = useState('')
  const owner = visitor?.address ?? ''
  useEffect(() => {
    ask<DomainOverview>('/domain', { name: domain, owner }).then(setFound, (error: Error) =>
      setProblem(error.message),
    )
  }, [domain, owner])
  return (
    <div class="domain">
      <p class={found?.isServed ? 'good' : ''}>
        <b>{domain}</b> {problem || (found ? found.state : 'is being looked up…')}
      </p>
      {found && found.nameServers.length > 0 && (
        <>
          <p>Enter these name servers at the registrar of the domain, with their addresses:</p>
          <ul class="files">
            {found.nameServers.map(({ host, addresses }) => (
              <li key={host} class="hash">
                {host} {addresses.join(', ')}
              </li>
            ))}
          </ul>
        </>
      )}
    </div>
  )
}
