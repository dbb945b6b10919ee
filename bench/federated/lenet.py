"""lenet.py: LeNet for images of 28 x 28 pixels, computed with PyTorch."""
import importlib
from typing import Any

import numpy as np

from .network import Floats, Labels, Layer, Network

KERNEL = 5
CONVOLUTIONS = 2


class LeNet(Network):
    def __init__(self) -> None:
        super().__init__(Layer(1, 6, KERNEL**2), Layer(6, 16, KERNEL**2),
                         Layer(256, 120), Layer(120, 84), Layer(84, 10))

    def apply(self, torch: Any, arrays: list[Any], images: Floats) -> Any:
        values = torch.tensor(images).reshape(-1, 1, 28, 28)
        for i, layer in enumerate(self.layers):
            matrix, biases = arrays[2 * i:2 * i + 2]
            if i < CONVOLUTIONS:
                kernels = matrix.T.reshape(layer.outputs, -1, KERNEL, KERNEL)
                scores = torch.max_pool2d(torch.conv2d(values, kernels, biases), 2)
            else:
                scores = values.flatten(1) @ matrix + biases
            values = scores.relu()
        return scores

    def scores(self, weights: Floats, values: Floats) -> Floats:
        torch = importlib.import_module("torch")
        arrays = [torch.tensor(array) for array in self.split(weights)]
        return np.asarray(self.apply(torch, arrays, values))

    def gradient(self, weights: Floats, values: Floats, labels: Labels) -> Floats:
        torch = importlib.import_module("torch")
        arrays = [torch.tensor(each, requires_grad=True)
                  for each in self.split(weights)]
        torch.nn.functional.cross_entropy(self.apply(torch, arrays, values),
                                          torch.tensor(labels)).backward()
        return np.asarray(torch.cat([array.grad.flatten() for array in arrays]))
