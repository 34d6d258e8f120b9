// The charts of the last hour (services/console/views/charts_view.cc). uPlot draws them; their captions say the same in words.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { useView } from "./api.js";
import { UNKNOWN, duration, rounded, size, time, zone } from "./format.js";
import { Answer } from "./parts.jsx";

const HEIGHT = 150;
const POINTS_MIN = 31;
const ARROWS = { ArrowLeft: -1, ArrowRight: 1 };
const DARK = matchMedia("(prefers-color-scheme: dark)");

// `steps` are the distances that the lines of the grid may have.
const DECIMAL = Array.from({ length: 45 }, (_, i) => [1, 2, 5][i % 3] * 10 ** Math.floor(i / 3));
const BYTES = { text: (bytes) => size(Math.round(bytes)), steps: Array.from({ length: 50 }, (_, i) => 2 ** i) };
const NUMBER = { text: rounded, steps: DECIMAL };
const MICROSECONDS = { text: (value) => duration(value / 1000), steps: DECIMAL };
const SECONDS = {
  text: (value) => (value ? duration(value * 1000) : "0 s"),
  steps: [1, 5, 10, 30, 60, 120, 300, 900, 1800, 3600, 21600, ...DECIMAL.map((days) => days * 86400)],
};

const clock = (seconds) => time(seconds * 1000).slice(11, 19);

// A canvas knows no CSS, so its colours are read from the caption at each drawing.
function plotOptions(figure, unit, onCursor) {
  const colour = (element, property) => () => getComputedStyle(element)[property];
  const axis = { stroke: colour(figure, "color"), ticks: { show: false }, font: "11px system-ui" };
  const grid = { stroke: colour(figure, "borderTopColor"), width: 1 };
  const line = (key, index) => ({
    stroke: colour(key, "borderTopColor"),
    dash: index > 0 ? [5, 3] : [],
    width: 1.75,
    // A value without neighbours has no line.
    points: {
      show: false,
      filter: ({ data }, series) =>
        data[series].flatMap((value, i, all) => (value != null && (all[i - 1] ?? all[i + 1]) == null ? [i] : [])),
    },
  });
  return {
    width: 300,
    height: HEIGHT,
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: { x: { time: false }, y: { range: (_, __, max) => [0, Math.max(1, max * 1.1)] } },
    axes: [
      {
        ...axis,
        grid: { show: false },
        size: 22,
        incrs: [60, 120, 300, 600, 900, 1800],
        values: (_, all) => all.map((each) => clock(each).slice(0, 5)),
      },
      { ...axis, grid, size: 64, space: 26, incrs: unit.steps, values: (_, all) => all.map(unit.text) },
    ],
    series: [{}, ...[...figure.querySelectorAll(".stroke")].map(line)],
    hooks: { setCursor: [({ cursor }) => onCursor(cursor.idx)] },
  };
}

function usePlot(figure, unit, data, onCursor) {
  const plot = useRef();
  useLayoutEffect(() => {
    const place = figure.current.lastChild;
    plot.current = new uPlot(plotOptions(figure.current, unit, onCursor), data, place);
    const draw = () => plot.current.setSize({ width: place.clientWidth, height: HEIGHT });
    const [resized, themed] = [new ResizeObserver(draw), new MutationObserver(draw)];
    resized.observe(place);
    themed.observe(document.documentElement, { attributes: true });
    DARK.addEventListener("change", draw);
    return () => {
      DARK.removeEventListener("change", draw);
      resized.disconnect();
      themed.disconnect();
      plot.current.destroy();
    };
  }, []);
  useLayoutEffect(() => plot.current.setData(data), [String(data)]);
  return plot;
}

function Chart({ title, unit, times, lines }) {
  const figure = useRef();
  const [cursor, setCursor] = useState(null);
  const plot = usePlot(figure, unit, [times, ...lines.map(([, values]) => values)], setCursor);
  const shown = Math.min(cursor ?? Infinity, times.length - 1);
  const text = (value) => (Number.isFinite(value) ? unit.text(value) : UNKNOWN);
  function onKeyDown(event) {
    const next = !event.altKey && times[shown + ARROWS[event.key]];
    if (next) plot.current.setCursor({ left: plot.current.valToPos(next, "x"), top: 0 });
  }
  const onBlur = () => plot.current.setCursor({ left: -10, top: -10 });
  return (
    <figure ref={figure} aria-label={title} tabIndex={0} onKeyDown={onKeyDown} onBlur={onBlur}>
      <figcaption>
        <h3>{title}</h3>
        <time>{clock(times[shown])} {zone}</time>
        {lines.map(([name, values]) => (
          <p>
            <span class="stroke" /> {name} <b>{text(values[shown])}</b>{" "}
            <small>peak {text(Math.max(...values.filter(Number.isFinite)))}</small>
          </p>
        ))}
      </figcaption>
      <div style={{ height: `${HEIGHT}px` }} />
    </figure>
  );
}

// charts: [title, unit, { name of a line: member of the answer }], ... They begin where the first one has values.
function Charts({ view, params, charts, empty }) {
  function draw(data) {
    const leading = data[Object.values(charts[0][2])[0]];
    const first = leading.findIndex(Number.isFinite);
    if (first < 0) return <p class="empty">{empty}</p>;
    const length = Math.max(leading.length - first, POINTS_MIN);
    const times = Array.from({ length }, (_, i) => (data.last_ms - (length - 1 - i) * data.interval_ms) / 1000);
    const linesOf = (members) => Object.entries(members).map(([name, member]) => [name, data[member].slice(-length)]);
    return (
      <div class="charts">
        {charts.map(([title, unit, members]) => (
          <Chart title={title} unit={unit} times={times} lines={linesOf(members)} />
        ))}
      </div>
    );
  }
  return <Answer of={useView(view, params)}>{draw}</Answer>;
}

const RATES = [
  ["Bytes per second", BYTES, { in: "bytes_in", out: "bytes_out" }],
  ["Records per second", NUMBER, { in: "records_in", out: "records_out" }],
];
const LATENCY = ["Produce latency", MICROSECONDS, { p50: "p50_us", p99: "p99_us" }];
const LAG = [
  ["Lag in records", NUMBER, { "all partitions": "records" }],
  ["Lag in time", SECONDS, { "oldest record": "seconds" }],
];

export const Traffic = ({ topic, broker }) => (
  <Charts
    view="traffic"
    params={{ topic, broker }}
    charts={topic ? RATES : [...RATES, LATENCY]}
    empty="There are no charts yet. Brokers take a sample every 10 seconds."
  />
);

export const LagCharts = ({ group }) => (
  <Charts
    view="lag"
    params={{ group }}
    charts={LAG}
    empty="There are no charts of this group. They begin soon after its first commit."
  />
);
