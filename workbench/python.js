// The web worker that runs Python and the graders. Each message calls a function in distlab.cli.workbench.
import { loadPyodide } from "./pyodide/pyodide.mjs";

const fetched = async (file) => {
  const answer = await fetch(file, { cache: "no-cache" }).catch(() => {
    throw new Error(`${file} could not be loaded. Connect to the network and reload this page.`);
  });
  if (!answer.ok) throw new Error(`${file}: ${answer.status} ${answer.statusText}`);
  return answer.arrayBuffer();
};

const started = (async () => {
  const [python, packages] = await Promise.all([
    loadPyodide({
      indexURL: new URL("./pyodide/", import.meta.url).href,
      env: { DISTLAB_ROOT: "/project" },
    }),
    fetched("packages.zip"),
  ]);
  python.unpackArchive(packages, "zip", { extractDir: "/packages" });
  python.runPython("import sys; sys.path.insert(0, '/packages')");
  return python;
})();

const unpacked = new Set();

self.onmessage = async ({ data: { id, labs, name, values } }) => {
  try {
    const python = await started;
    for (const lab of labs.filter((one) => !unpacked.has(one))) {
      python.unpackArchive(await fetched(`${lab}.zip`), "zip", { extractDir: "/project" });
      unpacked.add(lab);
    }
    const progressed = (done, of) => postMessage({ id, progress: [done, of] });
    const answer = name
      ? python.pyimport("distlab.cli.workbench").call(name, JSON.stringify(values), progressed)
      : "null";
    postMessage({ id, answer: JSON.parse(answer) });
  } catch (error) {
    postMessage({ id, error: error.message });
  }
};
