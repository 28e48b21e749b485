// A new site, from a folder, a repository or an existing server.

import { Copyable } from '../controls/fields.tsx'
import { Card, Heading } from '../controls/layout.tsx'
import { InTerminal } from '../controls/states.tsx'
import { ConnectServer } from '../proxy/origin.tsx'
import { Publish } from '../publish/publish.tsx'

export function NewSite() {
  return (
    <div class="narrow">
      <Heading title="New site" above={['Sites', '#sites']} />
      <div class="grid">
        <Card class="wide" title="Publish a folder" note="You see the changes before anything is published.">
          <Publish />
        </Card>
        <Card
          class="wide"
          title="Or publish from a repository"
          note="Each push to the main branch goes live, and each pull request gets a preview."
        >
          <InTerminal>
            <p>
              In a clone, these commands write the workflow and list the tokens that it needs. For GitLab, use{' '}
              <code>--workflow gitlab</code>.
            </p>
            <Copyable text="inxt init NAME" />
            <Copyable text="inxt init --workflow github" />
          </InTerminal>
        </Card>
        <Card
          class="wide"
          title="Or connect an existing server"
          note="The edges forward requests to it, and cache its responses."
          tools={<ConnectServer />}
        />
      </div>
    </div>
  )
}
