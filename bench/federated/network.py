"""network.py: small ReLU classifiers in NumPy, with one flat weight vector."""
import math
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

Floats = NDArray[np.floating]
Labels = NDArray[np.int64]


@dataclass(frozen=True)
class Layer:
    """A convolution over time, or a dense layer if `kernel` is 0."""
    inputs: int
    outputs: int
    kernel: int = 0
    stride: int = 1
    is_pooled: bool = False  # the outputs are averaged over time

    @property
    def fan_in(self) -> int:
        return self.inputs * max(self.kernel, 1)

    def rows(self, values: Floats) -> Floats:
        """The inputs of each example and position, as the rows of a matrix."""
        if self.kernel:
            starts = np.arange(0, values.shape[1] - self.kernel + 1, self.stride)
            values = values.take(starts[:, None] + np.arange(self.kernel), axis=1)
        return values.reshape(-1, self.fan_in)

    def scatter(self, rows: Floats, shape: tuple[int, ...]) -> Floats:
        """The transpose of rows(), for inputs of a shape."""
        if not self.kernel:
            return rows.reshape(shape)
        taps = rows.reshape(shape[0], -1, self.kernel, self.inputs)
        values = np.zeros(shape, dtype=rows.dtype)
        for tap in range(self.kernel):
            values[:, tap::self.stride][:, :taps.shape[1]] += taps[:, :, tap]
        return values


class Network:
    """Inputs have the shape (examples, time, channels) or (examples, values)."""

    def __init__(self, *layers: Layer) -> None:
        self.layers = layers
        self.shapes = [shape for layer in layers for shape in
                       ((layer.fan_in, layer.outputs), (layer.outputs,))]
        self.size = sum(map(math.prod, self.shapes))

    def split(self, weights: Floats) -> list[Floats]:
        """Views of each layer's matrix and biases."""
        arrays, start = [], 0
        for shape in self.shapes:
            end = start + math.prod(shape)
            arrays.append(weights[start:end].reshape(shape))
            start = end
        return arrays

    def initialise(self, rng: np.random.Generator) -> Floats:
        """Matrices have the variance 2 / fan-in, and biases are 0."""
        weights = np.zeros(self.size, dtype=np.float32)
        for matrix in self.split(weights)[::2]:
            matrix[:] = rng.normal(0, math.sqrt(2 / len(matrix)), matrix.shape)
        return weights

    def forward(self, weights: Floats, values: Floats
                ) -> tuple[Floats, list[tuple[Floats, Floats, Floats]]]:
        """The class scores, and each layer's inputs, rows and outputs."""
        arrays = self.split(weights)
        trace: list[tuple[Floats, Floats, Floats]] = []
        for i, layer in enumerate(self.layers):
            rows = layer.rows(values)
            outputs = (rows @ arrays[2 * i]).reshape(len(values), -1, layer.outputs)
            outputs += arrays[2 * i + 1]
            if i < len(self.layers) - 1:
                np.maximum(outputs, 0, out=outputs)
            trace.append((values, rows, outputs))
            values = outputs.mean(axis=1, keepdims=True) if layer.is_pooled else outputs
        return values[:, 0], trace

    def scores(self, weights: Floats, values: Floats) -> Floats:
        return self.forward(weights, values)[0]

    def gradient(self, weights: Floats, values: Floats, labels: Labels) -> Floats:
        """The gradient of the mean cross-entropy."""
        scores, trace = self.forward(weights, values)
        odds = np.exp(np.maximum(scores - scores.max(axis=1, keepdims=True), -30))
        odds /= odds.sum(axis=1, keepdims=True)
        odds[np.arange(len(labels)), labels] -= 1
        error = odds / len(labels)
        gradient = np.empty_like(weights)
        arrays, parts = self.split(weights), self.split(gradient)
        for i, layer in reversed(list(enumerate(self.layers))):
            inputs, rows, outputs = trace[i]
            if layer.is_pooled:
                error = error / outputs.shape[1]
            if i < len(self.layers) - 1:
                error = error * (outputs > 0)
            error = error.reshape(-1, layer.outputs)
            np.matmul(rows.T, error, out=parts[2 * i])
            error.sum(axis=0, out=parts[2 * i + 1])
            if i > 0:
                error = layer.scatter(error @ arrays[2 * i].T, inputs.shape)
        return gradient
