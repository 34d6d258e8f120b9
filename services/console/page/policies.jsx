// The dialog that sets or removes a topic policy, which is a config of all brokers.
import { askToChange } from "./api.js";
import { Change, Input } from "./change.jsx";

const PREFIX = "kronika.topic.policy.";

// The name of the policy that a config holds, if it holds one.
export const policyIn = (config) => config.name.startsWith(PREFIX) && config.name.slice(PREFIX.length);

// Without `name`, the dialog asks for it.
export const SetPolicy = ({ name, rules }) => (
  <Change
    title={name ? `Topic policy ${name}` : "Set a topic policy"}
    action="Save"
    send={(fields) => askToChange("set-policy", {}, [[name ?? fields.policy.trim(), fields.rules.trim() || null]])}
    done={(_, fields) => ({ text: fields.rules.trim() ? "The policy was set." : "The policy was removed." })}
  >
    <p class="quiet">A policy applies to all brokers. It only reports violations, unless it has the clause "mode enforce".</p>
    {!name && <Input label="Name; a policy of this name is replaced" name="policy" required />}
    <Input
      label={name ? "Clauses; leave empty to remove the policy" : "Clauses"}
      name="rules"
      defaultValue={rules}
      onFocus={(event) => event.target.select()}
      placeholder="prefix shop.; partitions 1..12"
      required={!name}
    />
  </Change>
);
