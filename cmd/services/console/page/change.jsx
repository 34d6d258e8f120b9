// The dialog of a change (cmd/services/console/changes.h). It lives outside the views, whose rows come and go while it is open.
import { createContext } from "preact";
import { useContext, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ask, refreshViews } from "./api.js";
import { Button, Notices } from "./parts.jsx";

const Frame = createContext();

// Around a view: the open dialog and the outcome of the last change, until the address is another.
export function Changes({ children }) {
  const [dialog, open] = useState(null);
  const [outcome, tell] = useState(null);
  useLayoutEffect(() => {
    addEventListener("hashchange", () => {
      open(null);
      tell((old) => (old?.at === location.hash ? old : null));
    });
  }, []);
  return (
    <Frame.Provider value={{ open, tell: (told) => tell({ ...told, at: location.hash }) }}>
      <div role="status" aria-label="Outcome">
        {outcome?.text && <p class="notice good">{outcome.text}</p>}
        <Notices error={outcome?.error} notes={outcome?.notes} />
      </div>
      {children}
      {dialog}
    </Frame.Provider>
  );
}

export function Opener({ dialog, label, children }) {
  const { open } = useContext(Frame);
  return (
    <button type="button" aria-haspopup="dialog" aria-label={label} onClick={() => open(dialog)}>
      {children}
    </button>
  );
}

// `send(fields)` gives the answer of ask(). `done(data, fields)` gives { text, next }: what to say, and at which
// address; or nothing, and the dialog stays open. With `buttonOnly`, Enter in a field sends nothing.
export function Change({ title, action, destroys, buttonOnly, send, done, onInput, children }) {
  const { open, tell } = useContext(Frame);
  const dialog = useRef();
  const [visitor, setVisitor] = useState({});
  const [{ busy, error }, setState] = useState({});
  useLayoutEffect(() => {
    dialog.current.showModal();
    ask("visitor", {}).then(({ data }) => setVisitor(data ?? {}));
  }, []);
  const disabled = Boolean(busy || visitor.why_no_changes);
  async function onSubmit(event) {
    event.preventDefault();
    if (disabled) return;
    setState({ busy: true });
    const fields = Object.fromEntries(new FormData(event.target));
    const { data, error } = await send(fields);
    setState({ error });
    if (error && !dialog.current) tell({ error });
    const outcome = data && done(data, fields);
    if (!outcome) return;
    dialog.current?.close();
    if (outcome.next) location.assign(outcome.next);
    tell({ text: outcome.text, notes: data.notes });
    refreshViews();
  }
  // A double click, or an Enter that is held down, would confirm a preview that nobody has read.
  const onClick = (event) => event.detail > 1 && event.preventDefault();
  function onKeyDown(event) {
    const unmeant = event.repeat || (buttonOnly && !event.target.matches("button"));
    if (event.key === "Enter" && unmeant) event.preventDefault();
  }
  return (
    <dialog ref={dialog} class="change" onClose={() => open(null)} aria-labelledby="change-title">
      <h2 id="change-title">{title}</h2>
      <form onSubmit={onSubmit} onInput={onInput} onKeyDown={onKeyDown} autocomplete="off" spellcheck={false}>
        {children}
        <Notices error={visitor.why_no_changes ?? error} />
        <div class="bar">
          <button class={destroys ? "primary bad" : "primary"} aria-disabled={disabled} onClick={onClick}>
            {action}
          </button>
          <Button onClick={() => dialog.current.close()}>{busy ? "Close" : "Cancel"}</Button>
          <span class="quiet">{visitor.principal && `as ${visitor.principal}`}</span>
        </div>
      </form>
    </dialog>
  );
}

export const Input = ({ label, as: Control = "input", ...attributes }) => (
  <label class="input">
    {label}
    <Control {...attributes} />
  </label>
);

export const Select = ({ of: choices, ...attributes }) => (
  <Input as="select" {...attributes}>
    {choices.map((choice) => (
      <option>{choice}</option>
    ))}
  </Input>
);

export const WholeNumber = (attributes) => (
  <Input inputMode="numeric" pattern="[0-9]+" title="A whole number" {...attributes} />
);

export const Warning = ({ children }) => <p class="notice warn">{children}</p>;

// The broker compares the name.
export const Confirm = ({ name, children }) => (
  <>
    <Warning>{children}</Warning>
    <Input label={`To confirm, type ${name}`} name="confirm" required={name !== ""} />
  </>
);
